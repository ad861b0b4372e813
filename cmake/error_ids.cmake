# Generates base/error_ids.inc, the enumerators of ErrorId, from src/base/errors.def. An enumerator's value is the number of
# its code, so a new code changes the meaning of no object file. If codes were only added, the file therefore keeps its
# modification time, and only the units that were edited to use them are compiled again.
set(definitions ${CMAKE_SOURCE_DIR}/src/base/errors.def)
set(output ${CMAKE_BINARY_DIR}/include/error_ids/base/error_ids.inc)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${definitions})
target_include_directories(base PUBLIC ${CMAKE_BINARY_DIR}/include/error_ids)

file(READ ${definitions} text)
string(REGEX MATCHALL "\nRS_ERROR\\([ \n]*[A-Za-z0-9]+,[ \n]*[0-9]+" ids "${text}")
list(TRANSFORM ids REPLACE "^[^(]*\\([ \n]*([A-Za-z0-9]+),[ \n]*" "\\1 = ")
list(TRANSFORM ids APPEND ",")
list(JOIN ids "\n" content)
file(WRITE ${output}.new "${content}\n")
if(EXISTS ${output})
  file(STRINGS ${output} removed)
  list(REMOVE_ITEM removed ${ids})
  if(NOT removed)
    execute_process(COMMAND touch -r ${output} ${output}.new COMMAND_ERROR_IS_FATAL ANY)
  endif()
endif()
file(RENAME ${output}.new ${output})
