# Finds what the build needs, and names all that is missing in one message.
set(missing_packages "")
include(cmake/dependencies.cmake)

# For libraries that have only headers, or that are loaded at their first use.
include(CheckCXXSourceCompiles)
function(slipstream_require_header header package)
  string(MAKE_C_IDENTIFIER slipstream_has_${header} found)
  get_directory_property(CMAKE_REQUIRED_INCLUDES INCLUDE_DIRECTORIES)
  set(CMAKE_REQUIRED_QUIET ON)
  check_cxx_source_compiles("#if !__has_include(<${header}>)\n#error missing\n#endif\nint main() {}" ${found})
  if(NOT ${found})
    unset(${found} CACHE)  # so that the next run looks again
    set(missing_packages ${missing_packages} "<${header}> (${package})" PARENT_SCOPE)
  endif()
endfunction()

slipstream_require_header(curl/curl.h libcurl4-openssl-dev)
slipstream_require_header(gssapi/gssapi_krb5.h libkrb5-dev)
slipstream_require_header(nlohmann/json.hpp nlohmann-json3-dev)
if(has_tools AND builds_everything)
  slipstream_require_header(CLI/App.hpp libcli11-dev)
  if(NOT TARGET fmt)  # else a project that contains this one has its own
    slipstream_require_header(fmt/format.h libfmt-dev)
  endif()
endif()

if(has_tools AND SLIPSTREAM_TESTS)
  set(for_tests "unless SLIPSTREAM_TESTS is OFF")
  slipstream_find(GTest "libgtest-dev and libgmock-dev, ${for_tests}")
  slipstream_find(benchmark "libbenchmark-dev, ${for_tests}")
  slipstream_find_module(ROCKSDB rocksdb "librocksdb-dev, ${for_tests}")
endif()

if(missing_packages)
  list(JOIN missing_packages "\n  " missing_packages)
  message(FATAL_ERROR "Slipstream needs these packages. Debian's names are in parentheses, and ${PROJECT_SOURCE_DIR}/scripts/setup installs them:\n"
    "  ${missing_packages}")
endif()
