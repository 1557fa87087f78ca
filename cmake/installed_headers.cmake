# Reads installed_headers.txt into `installed_headers`, and writes a forwarder below `forwarders` for each path of an earlier release.
set(header_list ${CMAKE_CURRENT_LIST_DIR}/installed_headers.txt)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${header_list})
file(STRINGS ${header_list} rows REGEX "^[a-z]")

set(forwarders ${PROJECT_BINARY_DIR}/released)
set(installed_headers "")
foreach(row ${rows})
  string(REPLACE " " ";" paths "${row}")
  list(POP_FRONT paths header)
  list(APPEND installed_headers ${header})

  foreach(old_path ${paths})
    file(CONFIGURE OUTPUT ${forwarders}/${old_path} @ONLY CONTENT
"// Kept for programs that include it by this path: the header is now ${header}.
#pragma once

#include \"${header}\"  // IWYU pragma: export
")
  endforeach()
endforeach()
