# Bundles the web page (ui/) into one generated source of the api module. Only the first build, and one after a change of
# ui/package-lock.json, downloads packages.
find_program(RS_NODE NAMES node nodejs)
find_program(RS_NPM npm)
if(NOT RS_NODE OR NOT RS_NPM)
  message(FATAL_ERROR "Building the web page needs Node.js 18 or later, and npm. ./dev setup installs them.")
endif()

set(ui ${CMAKE_SOURCE_DIR}/ui)
set(ui_output ${CMAKE_BINARY_DIR}/generated/ui)
file(GLOB_RECURSE ui_sources CONFIGURE_DEPENDS ${ui}/src/*)
add_custom_command(OUTPUT ${ui_output}/page_files.cc ${ui_output}/licenses.txt
                   DEPENDS ${ui_sources} ${ui}/build.js ${ui}/package-lock.json ${ui}/tsconfig.json
                   COMMAND ${ui}/install
                   COMMAND ${RS_NODE} ${ui}/build.js ${ui_output}
                   COMMENT "Bundling the web page")
target_sources(api PRIVATE ${ui_output}/page_files.cc)
