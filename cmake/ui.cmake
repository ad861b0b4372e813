# Bundles the web page (ui/) and the site of the manual (docs/) into one generated source of the api module. Only the first
# build, and one after a change of ui/package-lock.json, downloads packages.
find_program(RS_NODE NAMES node nodejs)
find_program(RS_NPM npm)
if(NOT RS_NODE OR NOT RS_NPM)
  message(FATAL_ERROR "Building the web page needs Node.js 26 or later, and npm. ./dev setup installs them.")
endif()

find_program(RS_MKDOCS mkdocs HINTS /usr/bin)
if(NOT RS_MKDOCS)
  message(FATAL_ERROR "Building the manual needs MkDocs and its theme Material. ./dev setup installs them.")
endif()

set(manual ${CMAKE_BINARY_DIR}/generated/manual)
file(GLOB_RECURSE manual_sources CONFIGURE_DEPENDS ${CMAKE_SOURCE_DIR}/docs/* ${CMAKE_SOURCE_DIR}/tools/manual/*.py)
list(FILTER manual_sources EXCLUDE REGEX "/docs/internals/design")
add_custom_command(OUTPUT ${manual}/index.html
                   DEPENDS ${manual_sources} ${CMAKE_SOURCE_DIR}/mkdocs.yml ${CMAKE_SOURCE_DIR}/ui/src/icon.svg
                   COMMAND ${CMAKE_COMMAND} -E env PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=${CMAKE_SOURCE_DIR}
                           ${RS_MKDOCS} build --quiet --config-file ${CMAKE_SOURCE_DIR}/mkdocs.yml --site-dir ${manual}
                   COMMENT "Building the manual")

set(ui ${CMAKE_SOURCE_DIR}/ui)
set(ui_output ${CMAKE_BINARY_DIR}/generated/ui)
file(GLOB_RECURSE ui_sources CONFIGURE_DEPENDS ${ui}/src/*)
add_custom_command(OUTPUT ${ui_output}/page_files.cc ${ui_output}/licenses.txt
                   DEPENDS ${ui_sources} ${ui}/build.js ${ui}/package-lock.json ${ui}/tsconfig.json ${manual}/index.html
                   COMMAND ${ui}/install
                   COMMAND ${RS_NODE} ${ui}/build.js ${ui_output} ${manual}
                   COMMENT "Bundling the web page")
target_sources(api PRIVATE ${ui_output}/page_files.cc)
