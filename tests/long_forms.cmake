# The suites that only the shards of `tests/run full` have, by shard. Each shard should take about
# an hour on two cores, with its build.

# Registers each file or folder as a pytest suite, named after its path.
function(warren_long_forms shard)
  foreach(path IN LISTS ARGN)
    string(REGEX REPLACE "(_test)?\\.py$" "" name ${path})
    string(REPLACE / _ name ${name})
    warren_test(${name} PYTEST ${path} -rPfEs SHARDS ${shard})
  endforeach()
endfunction()

warren_long_forms(clients interop/jms interop/amqp10_java interop/auth/subjects_long.py
  interop/federation/rabbitmq312_long.py interop/differential/other_rabbitmq_long.py)
# The first installs compilers and runtimes, which the second uses too.
warren_test(clients_all SCRIPT interop/clients/run.py SHARDS clients)
warren_test(manual_other_languages PYTEST manual/other_languages_test.py SHARDS clients
  PROPERTIES DEPENDS clients_all)

warren_long_forms(migration interop/moving_in/move_long.py interop/moving_in/move_streams_long.py)
warren_test(transitions_long PYTEST cluster/transitions --seeds 2..5 RELEASED SHARDS migration)
set(live_move PYTEST cluster/transitions/live_move_long.py)
warren_test(live_move_one_node ${live_move} --seeds 1..6 -k one_node SHARDS migration)
warren_test(live_move_three_nodes ${live_move} --seeds 1..4 -k three_nodes SHARDS migration)

set(applications SCRIPT interop/moving_in/move_applications_long.py)
warren_test(applications_one_node ${applications} ordinary killed misordered --seeds 1..12
  SHARDS applications)
warren_test(applications_three_nodes ${applications} ordinary killed --seeds 13..15
  --source-nodes 3 SHARDS applications)
warren_test(applications_frameworks ${applications} frameworks known --seeds 1..3
  SHARDS applications)
warren_test(applications_faulty_release ${applications} known --faulty-release
  RELEASED SHARDS applications)
warren_test(applications_unseen ${applications} unseen --seeds 1..2 SHARDS applications)
warren_test(applications_auto_delete ${applications} auto_delete SHARDS applications)
warren_test(applications_tight ${applications} tight --seeds 1..4 --at-once 1 SHARDS applications)

warren_test(soak SCRIPT cluster/soak/soak.py RELEASED SHARDS soak)

warren_test(survival_long SCRIPT cluster/survival.py --rounds 2 SHARDS faults)
warren_test(survival_tls SCRIPT cluster/survival_short.py ENV WARREN_TEST_TLS=1 SHARDS faults)
# With fewer than ten rounds, this fault is shortened.
warren_test(still_disk_long SCRIPT cluster/survival.py --fault still_disk --rounds 10 SHARDS faults)

foreach(seconds 1 60 600)
  warren_test(partitions_of_${seconds}_s SHARDS partitions
    SCRIPT cluster/survival.py --fault cut_off --fault no_network --silence ${seconds})
endforeach()

warren_long_forms(members cluster/federation_sites)
warren_test(random_faults_long SCRIPT cluster/members/random_faults.py --seed 2 --runs 10
  SHARDS members)
warren_test(random_faults_tls SCRIPT cluster/members/random_faults.py ENV WARREN_TEST_TLS=1
  SHARDS members)
warren_test(slow_names_long SCRIPT cluster/members/slow_names.py --delay 8 SHARDS members)
warren_test(sick_node_long PYTEST cluster/sick_node --repetitions 500 SHARDS members)

warren_long_forms(disks cluster/moves/backups_and_load_long.py)
warren_test(full_disk_long SCRIPT cluster/disks/full_disk.py --long SHARDS disks)
warren_test(resize_long SCRIPT cluster/members/resize.py --mib 2048 SHARDS disks)
warren_test(catch_up_long SCRIPT cluster/catch_up.py --mib 5120 SHARDS disks)
warren_test(away_long SCRIPT cluster/away.py --groups 8 --mib 1200 SHARDS disks)

warren_long_forms(overload interop/overload/overload_test.py interop/overload/large_message_test.py
  interop/overload/many_queues_test.py interop/overload/memory_long.py interop/tls/cost_long.py
  interop/overload/all_protocols_long.py interop/kafka/kafka_slow_consumers_long.py
  interop/overload/hash_weights_test.py)
warren_long_forms(overload interop/web_api/schemathesis_long.py)
warren_test(memory_budget_long PYTEST interop/overload/memory_budget_test.py
  ENV WARREN_TEST_SCALE=10 SHARDS overload)

warren_long_forms(scale interop/kafka/many_topics_long.py interop/kafka/compaction_long.py
  interop/mqtt/mqtt_management_long.py web/scale_long.py)
warren_test(metrics_long SCRIPT interop/moving_in/metrics_long.py queues SHARDS scale)
warren_test(shared_machine_long SCRIPT cluster/shared_machine.py --connections 15000 SHARDS scale)
warren_test(screenshots SCRIPT web/screenshots.py ${CMAKE_BINARY_DIR}/screenshots SHARDS scale)

warren_long_forms(large-nodes cluster/large_nodes)

warren_long_forms(archive cluster/archive/s3_long.py cluster/archive/losses_long.py
  cluster/archive/targets_long.py)

warren_long_forms(streams interop/stream_protocol/leader_kills_long.py
  interop/kafka/kafka_move_long.py interop/kafka/kafka_move_older_long.py
  interop/kafka/kafka_move_flink_long.py
  interop/stream_protocol/consumer_faults_long.py interop/kafka/leader_kills_long.py
  interop/kafka/group_faults_long.py interop/kafka/applications_long.py
  interop/kafka/java_tools_long.py interop/kafka/exactly_once_long.py
  interop/kafka/pipeline_long.py interop/kafka/missing_features_long.py)

warren_test(kafka_matrix SCRIPT interop/kafka/matrix_long.py SHARDS kafka-clients)
warren_long_forms(kafka-clients interop/kafka/connect_long.py)

warren_long_forms(non-root manual/non_root_long.py)

# The README's Compose command compiles this image. The shard `containers` copies the host's
# programs into it.
warren_test(image PYTEST cluster/containers/compose_test.py cluster/containers/image_test.py
  cluster/containers/replacement_test.py ENV WARREN_TEST_IMAGE=source SHARDS image)

warren_test(devcontainer PYTEST cluster/containers/development_container_test.py
  SHARDS devcontainer)
warren_test(release_push PYTEST cluster/containers/release_push_test.py SHARDS devcontainer)

warren_long_forms(containers cluster/containers/replacement_long.py manual/install_pages_long.py)
# Their cases for Kubernetes use the cluster that kubectl points at, so they are manual checks.
warren_test(kafka_containers PYTEST cluster/containers/kafka_containers_long.py -k "not kubernetes"
  SHARDS containers)
warren_test(archive_containers PYTEST cluster/containers/archive_containers_long.py
  -k "not kubernetes" SHARDS containers)
warren_test(failover_page PYTEST manual/failover_page_long.py -k "not kubernetes" SHARDS containers)
