# What earlier releases offered and stored still works.
file(GLOB modules CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} test_*.py)
list(TRANSFORM modules REPLACE "\\.py$" "")

set(with_library test_c_interface test_stored_replicas)  # plain scripts/test builds only the program for its tests in Python
set(slow test_stored_encryption test_stored_notes)
list(REMOVE_ITEM modules ${with_library} ${slow})
slipstream_python_test(released 60 MODULES ${modules})
slipstream_python_test(released_slow 25 MODULES ${slow} LABELS all)
slipstream_python_test(released_library 5 MODULES ${with_library} LABELS all)
