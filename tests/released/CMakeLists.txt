# What earlier releases offered and stored still works.
file(GLOB modules CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} test_*.py)
list(TRANSFORM modules REPLACE "\\.py$" "")

# Plain scripts/test builds only the program for its tests in Python.
set(with_library test_stored_cluster test_stored_configured_topics test_stored_replicas)
set(slow test_stored_claims test_stored_damage test_stored_encryption test_stored_notes test_stored_tombstones)
list(REMOVE_ITEM modules ${with_library} ${slow} test_stored_tables)
slipstream_python_test(released 60 MODULES ${modules} LABELS all)
slipstream_python_test(released_slow 35 MODULES ${slow} LABELS all)
slipstream_python_test(released_library 30 MODULES ${with_library} LABELS all)
slipstream_add_test(released_tables 15 COMMAND ${Python3_EXECUTABLE} -B -m unittest -v tests.released.test_stored_tables NEEDS member_node
  LABELS all TIMEOUT 720 ENVIRONMENT SLIPSTREAM=$<TARGET_FILE:member_node> SLIPSTREAM_TEST_SECONDS=680)
