# The web UI in a browser, and the checks of its source.
add_test(NAME web_ui COMMAND ${WARREN_VENV}/bin/python -m pytest -q -rs ${CMAKE_CURRENT_SOURCE_DIR})
set_tests_properties(web_ui PROPERTIES LABELS "web;timing" TIMEOUT 2700 PROCESSORS 2 COST 1100
  FIXTURES_REQUIRED released ENVIRONMENT "WARREN_TEST_BUILD=${CMAKE_BINARY_DIR}")

foreach(check types style)
  add_test(NAME lint_web_${check}
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_SOURCE_DIR}/broker/web/check.py ${check})
  set_tests_properties(lint_web_${check} PROPERTIES LABELS tidy TIMEOUT 900)
endforeach()
