# Writes OUTPUT, the source of build_commit(), for the checkout SOURCE. This script runs in every build, but it touches
# the file only when the commit has changed.
set(commit "")
if(EXISTS ${SOURCE}/.git)  # An unpacked archive may lie inside some other repository.
  execute_process(COMMAND git rev-parse --short=7 HEAD WORKING_DIRECTORY ${SOURCE}
                  OUTPUT_VARIABLE commit OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET)
endif()
if(commit)
  # The results of one benchmark must not keep the next one from being published.
  execute_process(COMMAND git diff --quiet HEAD -- . :!bench/RESULTS.md :!bench/samples.json :!docs/nexmark.svg
                  WORKING_DIRECTORY ${SOURCE} RESULT_VARIABLE changed)
  if(changed)
    string(APPEND commit -dirty)
  endif()
else()
  set(commit unknown)
endif()
file(CONFIGURE OUTPUT ${OUTPUT} CONTENT "namespace rs {\nconst char* build_commit() { return \"${commit}\"; }\n}\n")
