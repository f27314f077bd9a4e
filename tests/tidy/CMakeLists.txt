# The conventions as a test, and the test of that test.
find_package(Python3 REQUIRED COMPONENTS Interpreter)
add_test(NAME tidy COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tidy.py ${CMAKE_SOURCE_DIR})
add_test(NAME tidy_format
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tidy.py ${CMAKE_SOURCE_DIR} --format)
add_test(NAME tidy_catches_planted_violations
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/tidy_test.py)
set_tests_properties(tidy tidy_format tidy_catches_planted_violations PROPERTIES LABELS tidy TIMEOUT 300)

foreach(name project_files workflows)
  add_test(NAME tidy_${name}
           COMMAND ${WARREN_VENV}/bin/python -m pytest -q -rs ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py)
  set_tests_properties(tidy_${name} PROPERTIES LABELS tidy TIMEOUT 900)
endforeach()

# The usual linters, on files that are newer than the first release.
foreach(linter cpp python types shell)
  add_test(NAME lint_${linter}
           COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/lint.py ${linter}
                   --build ${CMAKE_BINARY_DIR})
  set_tests_properties(lint_${linter} PROPERTIES LABELS tidy TIMEOUT 900)
endforeach()
set_tests_properties(lint_cpp PROPERTIES LABELS "tidy;clang-tidy" PROCESSORS 2 TIMEOUT 3600)
add_test(NAME lint_cpp_changed CONFIGURATIONS Quick
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/lint.py cpp --changed
                 --build ${CMAKE_BINARY_DIR})
set_tests_properties(lint_cpp_changed PROPERTIES LABELS "clang-tidy;quick" TIMEOUT 3600
                     SKIP_RETURN_CODE 77)

add_test(NAME tidy_forgotten_tests
         COMMAND ${Python3_EXECUTABLE} ${CMAKE_SOURCE_DIR}/tests/runner/forgotten_tests.py
                 ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
set_tests_properties(tidy_forgotten_tests PROPERTIES LABELS tidy TIMEOUT 300)
