# Writes OUTPUT, the source of build_commit(), for the checkout SOURCE. This script runs in every build, but it touches
# the file only when the commit has changed.
set(commit "")
if(EXISTS ${SOURCE}/.git)  # An unpacked archive may lie inside some other repository.
  execute_process(COMMAND git describe --always --dirty --abbrev=7 --exclude=* WORKING_DIRECTORY ${SOURCE}
                  OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
endif()
if(NOT commit)
  set(commit unknown)
endif()
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT "namespace rs {\nconst char* build_commit() { return \"${commit}\"; }\n}\n")
