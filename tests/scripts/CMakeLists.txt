# The project's own scripts, its manual, and its CMake files.
file(GLOB modules CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} test_*.py)
list(TRANSFORM modules REPLACE "\\.py$" "")
list(REMOVE_ITEM modules test_build test_find_library)
slipstream_python_test(scripts 10 MODULES ${modules})
slipstream_python_test(cmake_files 40 MODULES test_build test_find_library LABELS long)
