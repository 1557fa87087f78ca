# The packages, and what they tell systemd, Prometheus and Grafana. tests/packaging/in_fresh_debian installs one for real.
if(NOT SLIPSTREAM_SANITIZE)
  file(GLOB modules CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} test_*.py)
  list(TRANSFORM modules REPLACE "\\.py$" "")
  list(REMOVE_ITEM modules test_alerts test_monitoring)
  slipstream_python_test(packaging 60 MODULES ${modules} LABELS all ENVIRONMENT CPACK_CONFIG=${PROJECT_BINARY_DIR}/CPackConfig.cmake)
  slipstream_keep_apart(packaging)
endif()

# With the parser of PromQL and the promtool that scripts/setup installs. Only real brokers have the consumer groups that some metrics are about.
slipstream_python_test(packaging_monitoring 30 PYTHON ${tools}/python MODULES test_alerts test_monitoring LABELS kafka all
  ENVIRONMENT SLIPSTREAM_KAFKA_VERSION=4.4.0)
