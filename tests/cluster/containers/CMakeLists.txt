# The image, the Compose file and the Kubernetes manifests. Each test installs the tools it needs.
set(WARREN_VENV ${CMAKE_SOURCE_DIR}/build/venv CACHE PATH "Python environment with the clients")

# These need no container engine. They build the same decoder.
foreach(name manifests helm kafka_deploy)
  add_test(NAME cluster_containers_${name}
    COMMAND ${WARREN_VENV}/bin/python -m pytest -x -q ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
  set_tests_properties(cluster_containers_${name} PROPERTIES LABELS cluster TIMEOUT 1800
    RESOURCE_LOCK manifest_decoder ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
endforeach()

# It shares the engine and the image with the Compose test.
set(with_compose ${CMAKE_CURRENT_SOURCE_DIR}/replacement_test.py)
foreach(name compose image)
  add_test(NAME containers_${name} CONFIGURATIONS Full
    COMMAND ${WARREN_VENV}/bin/python -m pytest -x -q ${with_${name}}
            ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
  set_tests_properties(containers_${name} PROPERTIES LABELS containers TIMEOUT 3600 RUN_SERIAL ON
    ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
endforeach()
