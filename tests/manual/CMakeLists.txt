# The manual's commands and programs work, and its generated pages are current. WARREN_REWRITE=1
# rewrites those pages.
foreach(name shape limits reference monitoring http_routes python_examples task_pages first_start)
  add_test(NAME manual_${name}
    COMMAND ${WARREN_VENV}/bin/python -m pytest -q -rs ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
  set_tests_properties(manual_${name} PROPERTIES LABELS manual TIMEOUT 1800
    ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
endforeach()
set_property(TEST manual_shape manual_limits manual_reference manual_http_routes
  APPEND PROPERTY LABELS quick)
set_tests_properties(manual_task_pages PROPERTIES FIXTURES_REQUIRED released COST 200)

# It uses the toolchains and libraries that clients_all installs.
add_test(NAME manual_other_languages CONFIGURATIONS Full
  COMMAND ${WARREN_VENV}/bin/python -m pytest -q ${CMAKE_CURRENT_SOURCE_DIR}/other_languages_test.py)
set_tests_properties(manual_other_languages PROPERTIES LABELS clients TIMEOUT 1800 DEPENDS clients_all
  ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")
