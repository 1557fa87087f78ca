# find_package(slipstream) for the library of a release, which has only the C interface.
#   slipstream::c          the shared library
#   slipstream::c_static   the archive
foreach(component ${slipstream_FIND_COMPONENTS})
  if(component STREQUAL "c")
    set(slipstream_c_FOUND TRUE)
  elseif(slipstream_FIND_REQUIRED_${component})
    set(slipstream_FOUND FALSE)
    set(slipstream_NOT_FOUND_MESSAGE "this slipstream has only the component 'c', not '${component}'. For C++, build it from source")
    return()
  endif()
endforeach()
if(TARGET slipstream::c)
  return()
endif()

get_filename_component(slipstream_prefix "${CMAKE_CURRENT_LIST_DIR}/../../.." ABSOLUTE)
add_library(slipstream::c SHARED IMPORTED)
add_library(slipstream::c_static STATIC IMPORTED)
set_target_properties(slipstream::c PROPERTIES IMPORTED_LOCATION "${slipstream_prefix}/lib/libslipstream.so")
set_target_properties(slipstream::c_static PROPERTIES IMPORTED_LOCATION "${slipstream_prefix}/lib/libslipstream.a"
  INTERFACE_LINK_LIBRARIES "pthread;dl;rt;m")
set_target_properties(slipstream::c slipstream::c_static PROPERTIES INTERFACE_INCLUDE_DIRECTORIES "${slipstream_prefix}/include")
unset(slipstream_prefix)
