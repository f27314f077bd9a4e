# Readable scripts and seeded fault runs over the pure core; one folder a subject.
set(layer scenario)
add_subdirectory(raft)
add_subdirectory(queue)
