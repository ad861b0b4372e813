cmake_minimum_required(VERSION 4.4)
project(rainstorm VERSION 0.6.0 LANGUAGES CXX)

include(cmake/settings.cmake)
include(cmake/module.cmake)
enable_testing()

# The arrows of ARCHITECTURE.md. A module sees the headers of what it names here, and nothing else.
# The UNITS of plan, node and cli are small enough to compile in a minute each.
rs_module(base     UNITS _avx2 LIBS absl::status absl::statusor absl::cord absl::strings xxhash isal spdlog fmt)
include(cmake/error_ids.cmake)
rs_module(io       UNITS /real/ /sim/ /options/ USES base LIBS ssl crypto yaml-cpp edit lmdb)
rs_embed(io python_package.inc NAMED ../../python/rainstorm/*.py ../../python/rainstorm/py.typed)
rs_module(storage  USES base)
rs_module(meta     USES io)
rs_module(membership USES io)
rs_module(hydfs    USES membership meta LIBS absl::btree)
rs_module(streams  USES hydfs storage)
rs_module(format   USES io LIBS re2 isal zstd)
target_link_libraries(format_test PRIVATE simdjson)  # The oracle for the JSON scanner.
rs_module(engine   USES format LIBS absl::flat_hash_map)
rs_module(rows     UNITS /loops /functions/library/ USES format LIBS absl::time absl::flat_hash_map)
set_source_files_properties(${CMAKE_BINARY_DIR}/units/rows/loops.cc PROPERTIES COMPILE_OPTIONS -ftree-vectorize)
rs_module(codecs   UNITS /parquet/ /xlsx/ USES rows LIBS snappy lz4 brotlidec expat protobuf::libprotobuf)
target_compile_definitions(codecs PRIVATE RAINSTORM_VERSION="${PROJECT_VERSION}")
rs_module(views    USES rows storage)
rs_module(operators UNITS /stats/ "/(planning|aggregate)/" "/(weighted|gate|debezium)/" "/(window|join)/" /over/
          "/(reshape|limit|flatten|recurse)/" USES engine views LIBS absl::btree)
include(cmake/connectors.cmake)
rs_module(connectors WITHOUT ${omitted_connector_sources} UNITS "/library/|without_libraries" /capture/ /mysql/ /source/ /postgres/ "/(kafka|s3)/" /iceberg/
          USES engine codecs views LIBS connector_libraries)
rs_module(plan     UNITS "/(bind|sample)/" USES operators connectors)
rs_module(lifecycle USES plan)
rs_module(sql      UNITS /bind/ USES plan)
rs_module(embedded USES lifecycle)
rs_module(spark    USES embedded)
rs_embed(spark spark_python.inc python/*.py)
rs_module(control  USES lifecycle meta)
rs_module(worker   USES control)
rs_module(api      USES io storage)
include(cmake/ui.cmake)
rs_module(pgwire   USES io)
rs_module(serve    UNITS /writes/ USES pgwire sql embedded api)
rs_module(node     UNITS /jobs/job_ /jobs/ "/(machines|relay|query)/" "/(files|storage|inspect|views)/" USES api streams worker pgwire)
rs_module(cli      UNITS /client/ "/(dlq|snapshot|inspect|stream|result|testing|query)/" USES node spark serve)
rs_embed(cli job_schema.inc job_schema.json.in)
target_compile_definitions(cli PRIVATE RAINSTORM_VERSION="${PROJECT_VERSION}")
set(commit_source ${CMAKE_BINARY_DIR}/generated/commit.cc)
add_custom_target(commit BYPRODUCTS ${commit_source}
                  COMMAND ${CMAKE_COMMAND} -DSOURCE=${CMAKE_SOURCE_DIR} -DOUTPUT=${commit_source} -P ${CMAKE_SOURCE_DIR}/cmake/commit.cmake)
target_sources(cli PRIVATE ${commit_source})
rs_module(frozen   USES node embedded sql)
# The quick test compares only a tenth of the SQL jobs, so this one in the core of CI compares all.
add_test(NAME frozen_all COMMAND frozen_test WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
set_tests_properties(frozen_all PROPERTIES LABELS "unit;core" ENVIRONMENT RS_FROZEN=all TIMEOUT 1800)
rs_module(sim      UNITS /changes/ USES node embedded)
# These tests simulate long series of faults. They are too slow for the quick tests, so the test sim_sweeps runs them.
string(JOIN ":" sim_sweeps JobsRun.EachFault* JobsRun.TheLeaderDiesAndPauses* JobsRun.StormsMeet* ClusterRun.FaultsHappen
       FailureRuleTest.Submissions* FailureRuleTest.DataFlowsWhile*)
set_tests_properties(sim_test PROPERTIES ENVIRONMENT GTEST_FILTER=-${sim_sweeps})
add_test(NAME sim_sweeps COMMAND sim_test --gtest_filter=${sim_sweeps} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
set_tests_properties(sim_sweeps PROPERTIES LABELS "unit;long" TIMEOUT 900 PROCESSORS 2)
# These simulate whole clusters for over a minute each, so they are in the core of CI, and not among the quick tests.
set_tests_properties(sim_test membership_test PROPERTIES LABELS "unit;core")

if(RS_SANITIZE)  # These take longest to optimize, and the sanitized tests spend little time in them.
  foreach(module api cli lifecycle node plan spark sql)
    target_compile_options(${module} PRIVATE -O0 $<$<CXX_COMPILER_ID:GNU>:-Wno-return-type>)
  endforeach()
endif()

foreach(module api control embedded node pgwire sim)
  target_compile_options(${module} PRIVATE ${RS_OPTIMIZE_SOME})
endforeach()
foreach(module cli lifecycle plan spark sql)
  target_compile_options(${module} PRIVATE ${RS_OPTIMIZE_LITTLE})
endforeach()
set_source_files_properties(${CMAKE_BINARY_DIR}/units/io/options.cc PROPERTIES COMPILE_OPTIONS "${RS_OPTIMIZE_LITTLE}")
# Of the copies of an inline function, the linker keeps the first. A program that links this target first therefore gets
# the fully optimized copies.
add_library(optimized_first INTERFACE)
foreach(module engine format rows codecs views operators hydfs streams worker)
  target_sources(optimized_first INTERFACE $<TARGET_OBJECTS:${module}>)
endforeach()

add_executable(rainstorm src/main/main.cc)
target_link_libraries(rainstorm PRIVATE optimized_first cli)
add_executable(rainstorm_sim src/main/sim_main.cc)
target_link_libraries(rainstorm_sim PRIVATE optimized_first sim)

include(cmake/install.cmake)
include(cmake/suites.cmake)
get_property(checks GLOBAL PROPERTY RS_HEADER_CHECKS)
add_custom_target(header_check DEPENDS ${checks})
add_subdirectory(bench)
add_subdirectory(fuzz)
