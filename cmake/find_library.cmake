# Finds one library wherever it is installed: by its own CMake package, by pkg-config, or by the paths of its files.
find_package(PkgConfig QUIET)

# Defines the target slipstream_uses::NAME if the library is found.
#   PACKAGE name...   its CMake package, and further arguments of find_package
#   TARGETS names...  the targets that the package may define, the preferred one first. A target that exists already is taken
#   MODULE name       its module in pkg-config
#   HEADER path       a header, as it is included
#   LIBRARY name      its file, without prefix and suffix. Without LIBRARY only the headers are used
function(slipstream_find_library name)
  cmake_parse_arguments(PARSE_ARGV 1 wanted "" "MODULE;HEADER;LIBRARY" "PACKAGE;TARGETS")
  set(target slipstream_uses::${name})

  # A project that uses an installed Slipstream may define a package's targets later, so there pkg-config comes first.
  if(CMAKE_FIND_PACKAGE_NAME STREQUAL "slipstream")
    slipstream_find_by_pkg_config()
  endif()
  slipstream_find_by_package()
  slipstream_find_by_pkg_config()
  slipstream_find_by_path()
endfunction()

# The three ways read the variables of slipstream_find_library. Each does nothing once the target exists.

function(slipstream_find_by_package)
  slipstream_take_target(${wanted_TARGETS})
  if(NOT TARGET ${target} AND wanted_PACKAGE)
    # Not beside the programs in PATH: a Python from conda has its own zstd, and would bring its OpenSSL along.
    find_package(${wanted_PACKAGE} CONFIG QUIET NO_SYSTEM_ENVIRONMENT_PATH)
    slipstream_take_target(${wanted_TARGETS})
  endif()
endfunction()

function(slipstream_find_by_pkg_config)
  if(TARGET ${target} OR NOT wanted_MODULE OR NOT PKG_CONFIG_FOUND)
    return()
  endif()

  pkg_check_modules(slipstream_${name} QUIET IMPORTED_TARGET ${wanted_MODULE})
  if(slipstream_${name}_FOUND AND wanted_LIBRARY)
    slipstream_define_target("" PkgConfig::slipstream_${name})
  elseif(slipstream_${name}_FOUND)
    # CMake takes a path of -isystem only in its first run. Without a cached path the second run would compile everything again.
    slipstream_find_by_path(HINTS ${slipstream_${name}_INCLUDE_DIRS})
  endif()
endfunction()

function(slipstream_find_by_path)  # further arguments are for find_path
  if(TARGET ${target})
    return()
  endif()

  find_path(slipstream_${name}_headers ${wanted_HEADER} ${ARGN})
  if(wanted_LIBRARY)
    find_library(slipstream_${name}_file ${wanted_LIBRARY})
  endif()
  mark_as_advanced(slipstream_${name}_headers slipstream_${name}_file)
  if(slipstream_${name}_headers AND (slipstream_${name}_file OR NOT wanted_LIBRARY))
    slipstream_define_target("${slipstream_${name}_headers}" "${slipstream_${name}_file}")
  endif()
endfunction()

# Uses the first of the targets ARGN that exists.
function(slipstream_take_target)
  foreach(candidate ${ARGN})
    if(TARGET ${candidate} AND NOT TARGET ${target})
      slipstream_define_target("" ${candidate})
    endif()
  endforeach()
endfunction()

function(slipstream_define_target include_paths libraries)
  add_library(${target} INTERFACE IMPORTED)
  set_target_properties(${target} PROPERTIES INTERFACE_INCLUDE_DIRECTORIES "${include_paths}" INTERFACE_LINK_LIBRARIES "${libraries}")
endfunction()
