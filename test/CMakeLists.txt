# Tests that need more than one module: the whole binary, another build, the whole tree. Unit tests sit beside their
# sources (cmake/module.cmake, label unit). Each part of CI is a test here, so that ctest's summary is CI's summary.
get_property(checks GLOBAL PROPERTY RS_HEADER_CHECKS)
add_custom_target(header_check DEPENDS ${checks})

# rs_test(NAME TIMEOUT seconds LABEL label [QUICK|LONG] [ALONE|CLUSTER|SERVERS|BUILD] COMMAND ...) adds a test that runs at
# the root. QUICK tests and unit tests make up `./dev test`, and LONG tests `./dev test --long`. CI runs all but the LONG ones.
#
# ./dev gives ctest two slots for each core. An ordinary test computes, and takes two. An ALONE test takes the whole machine.
# The others take one: a CLUSTER test mostly waits, and a BUILD test runs at low priority. A SERVERS test is a CLUSTER test
# with a JVM, a database or a browser. At most one BUILD test and one SERVERS test run at a time.
function(rs_test name)
  cmake_parse_arguments(T "QUICK;LONG;ALONE;CLUSTER;SERVERS;BUILD" "TIMEOUT;LABEL" "COMMAND" ${ARGN})
  if(T_BUILD)
    list(PREPEND T_COMMAND nice)
  endif()
  add_test(NAME ${name} COMMAND ${T_COMMAND} WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  if(T_QUICK)
    list(APPEND T_LABEL quick)
  elseif(T_LONG)
    list(APPEND T_LABEL long)
  endif()
  set_tests_properties(${name} PROPERTIES LABELS "${T_LABEL}" TIMEOUT ${T_TIMEOUT} RUN_SERIAL ${T_ALONE})
  if(T_CLUSTER)
    set_tests_properties(${name} PROPERTIES COST 10)
  elseif(T_SERVERS)
    set_tests_properties(${name} PROPERTIES RESOURCE_LOCK servers COST 15)
  elseif(T_BUILD)
    set_tests_properties(${name} PROPERTIES RESOURCE_LOCK build COST 20)
  else()
    set_tests_properties(${name} PROPERTIES PROCESSORS 2)
  endif()
endfunction()

# Jobs, faults and floods against the binary of this build, whatever its flavour.
if(TARGET rainstorm_sim)
  rs_test(sim_short TIMEOUT 300 LABEL sim QUICK COMMAND $<TARGET_FILE:rainstorm_sim> --seeds 200 --quiet)
  rs_test(sim TIMEOUT 1200 LABEL sim LONG COMMAND $<TARGET_FILE:rainstorm_sim> --seeds 2500)
  rs_test(sim_replay TIMEOUT 600 LABEL sim LONG COMMAND $<TARGET_FILE:rainstorm_sim> --seeds 200 --twice --quiet)
  rs_test(sim_variants TIMEOUT 1200 LABEL sim COMMAND $<TARGET_FILE:rainstorm_sim> --caught src/sim/caught.txt)
  rs_test(model TIMEOUT 900 LABEL sim COMMAND $<TARGET_FILE:rainstorm_sim> model --short)
  set_tests_properties(model PROPERTIES COST 1000)  # one core for minutes: begins first, before the unit tests
endif()

if(NOT RS_SANITIZE STREQUAL "fuzzer")
  set(tests ${CMAKE_SOURCE_DIR}/test)
  rs_test(jobs TIMEOUT 1200 LABEL job QUICK COMMAND ${tests}/jobs/run --binary $<TARGET_FILE:rainstorm>)
  rs_test(crash_short TIMEOUT 1200 LABEL job ALONE
          COMMAND ${tests}/crash --rounds 104 --binary $<TARGET_FILE:rainstorm>)
  if(RS_SANITIZE)  # whole clusters take minutes there: one test of each
    set(some_nodes -k kills_are_seen)
  endif()
  rs_test(nodes TIMEOUT 1200 LABEL job CLUSTER COMMAND ${tests}/nodes ${some_nodes} --binary $<TARGET_FILE:rainstorm>)
  if(NOT RS_SANITIZE)
    rs_test(jobs_rerun TIMEOUT 1500 LABEL job CLUSTER COMMAND ${tests}/jobs/run --rerun --binary $<TARGET_FILE:rainstorm>)
    rs_test(jobs_rerun_test TIMEOUT 300 LABEL job CLUSTER COMMAND ${tests}/jobs/rerun_test.py $<TARGET_FILE:rainstorm>)
    rs_test(disks TIMEOUT 600 LABEL job ALONE COMMAND ${tests}/disks --binary $<TARGET_FILE:rainstorm>)
    rs_test(tables TIMEOUT 600 LABEL job CLUSTER COMMAND ${tests}/tables --binary $<TARGET_FILE:rainstorm>)
    rs_test(rows TIMEOUT 900 LABEL job CLUSTER COMMAND ${tests}/rows --binary $<TARGET_FILE:rainstorm>)
    rs_test(records TIMEOUT 600 LABEL job CLUSTER COMMAND ${tests}/records --binary $<TARGET_FILE:rainstorm>)
    rs_test(windows TIMEOUT 900 LABEL job CLUSTER COMMAND ${tests}/windows --binary $<TARGET_FILE:rainstorm>)
    rs_test(event_time TIMEOUT 900 LABEL job CLUSTER COMMAND ${tests}/event_time --binary $<TARGET_FILE:rainstorm>)
    rs_test(why TIMEOUT 600 LABEL job CLUSTER COMMAND ${tests}/why --binary $<TARGET_FILE:rainstorm>)
    rs_test(inspection TIMEOUT 900 LABEL job CLUSTER COMMAND ${tests}/inspection --binary $<TARGET_FILE:rainstorm>)
    rs_test(partitioned TIMEOUT 900 LABEL job CLUSTER COMMAND ${tests}/partitioned --binary $<TARGET_FILE:rainstorm>)
    rs_test(round_trip TIMEOUT 900 LABEL job CLUSTER COMMAND ${tests}/round_trip --binary $<TARGET_FILE:rainstorm>)
    rs_test(round_trip_long TIMEOUT 1800 LABEL job LONG CLUSTER
            COMMAND ${tests}/round_trip --long --binary $<TARGET_FILE:rainstorm>)
    rs_test(local_paths TIMEOUT 300 LABEL job COMMAND ${tests}/local_paths --binary $<TARGET_FILE:rainstorm>)
    rs_test(spill TIMEOUT 600 LABEL job CLUSTER COMMAND ${tests}/spill --binary $<TARGET_FILE:rainstorm>)
    rs_test(ui TIMEOUT 600 LABEL job SERVERS COMMAND ${tests}/ui --binary $<TARGET_FILE:rainstorm>)
    rs_test(terminal TIMEOUT 600 LABEL job CLUSTER COMMAND ${tests}/terminal --binary $<TARGET_FILE:rainstorm>)
    rs_test(machines TIMEOUT 900 LABEL job CLUSTER COMMAND ${tests}/acceptance/machines --short --binary $<TARGET_FILE:rainstorm>)
    set_tests_properties(machines PROPERTIES SKIP_RETURN_CODE 77)
    rs_test(https TIMEOUT 600 LABEL job CLUSTER COMMAND ${tests}/https --binary $<TARGET_FILE:rainstorm>)
    rs_test(programs TIMEOUT 900 LABEL job CLUSTER COMMAND ${tests}/programs --binary $<TARGET_FILE:rainstorm>)
    rs_test(spark TIMEOUT 1200 LABEL job SERVERS COMMAND ${tests}/spark/run --short --binary $<TARGET_FILE:rainstorm>)
    set_tests_properties(spark PROPERTIES SKIP_RETURN_CODE 77)
    rs_test(logs TIMEOUT 600 LABEL job CLUSTER COMMAND ${tests}/logs --binary $<TARGET_FILE:rainstorm>)
    rs_test(containers TIMEOUT 600 LABEL job CLUSTER COMMAND ${tests}/containers --binary $<TARGET_FILE:rainstorm>)
    rs_test(queries TIMEOUT 1200 LABEL job CLUSTER COMMAND ${tests}/queries --binary $<TARGET_FILE:rainstorm>)
    rs_test(meta TIMEOUT 600 LABEL job CLUSTER COMMAND ${tests}/meta --binary $<TARGET_FILE:rainstorm>)
    rs_test(released TIMEOUT 900 LABEL job SERVERS COMMAND ${tests}/released --binary $<TARGET_FILE:rainstorm>)
    rs_test(released_long TIMEOUT 900 LABEL job LONG SERVERS COMMAND ${tests}/released --long --binary $<TARGET_FILE:rainstorm>)
    rs_test(rolling_restart TIMEOUT 600 LABEL job CLUSTER COMMAND ${tests}/upgrade --binary $<TARGET_FILE:rainstorm>)
  endif()
  rs_test(acceptance_nodes TIMEOUT 1200 LABEL job CLUSTER
          COMMAND ${tests}/acceptance/nodes --short --binary $<TARGET_FILE:rainstorm>)
  if(NOT RS_SANITIZE)
    rs_test(acceptance_jobs TIMEOUT 600 LABEL job QUICK CLUSTER
            COMMAND ${tests}/acceptance/jobs --short --binary $<TARGET_FILE:rainstorm>)
    rs_test(acceptance_autoscale TIMEOUT 600 LABEL job CLUSTER
            COMMAND ${tests}/acceptance/autoscale --short --binary $<TARGET_FILE:rainstorm>)
    rs_test(acceptance_hydfs TIMEOUT 600 LABEL job CLUSTER
            COMMAND ${tests}/acceptance/hydfs --short --binary $<TARGET_FILE:rainstorm>)
    rs_test(files TIMEOUT 900 LABEL job CLUSTER COMMAND ${tests}/files --binary $<TARGET_FILE:rainstorm>)
    rs_test(failures TIMEOUT 900 LABEL job CLUSTER COMMAND ${tests}/failures --binary $<TARGET_FILE:rainstorm>)
    rs_test(lifecycle TIMEOUT 900 LABEL job CLUSTER COMMAND ${tests}/lifecycle --binary $<TARGET_FILE:rainstorm>)
    rs_test(operators TIMEOUT 600 LABEL job CLUSTER COMMAND ${tests}/operators --binary $<TARGET_FILE:rainstorm>)
    rs_test(update TIMEOUT 600 LABEL job CLUSTER COMMAND ${tests}/update --binary $<TARGET_FILE:rainstorm>)
    rs_test(monitoring TIMEOUT 600 LABEL job SERVERS COMMAND ${tests}/monitoring --binary $<TARGET_FILE:rainstorm>)
    rs_test(alert_durations TIMEOUT 600 LABEL job LONG SERVERS
            COMMAND ${tests}/monitoring --long -k prometheus --binary $<TARGET_FILE:rainstorm>)
    rs_test(outages TIMEOUT 600 LABEL job CLUSTER COMMAND ${tests}/outages --binary $<TARGET_FILE:rainstorm>)
    rs_test(shipping TIMEOUT 600 LABEL job CLUSTER COMMAND ${tests}/shipping --binary $<TARGET_FILE:rainstorm>)
    rs_test(live TIMEOUT 900 LABEL job CLUSTER COMMAND ${tests}/live --binary $<TARGET_FILE:rainstorm>)
    rs_test(streams TIMEOUT 900 LABEL job CLUSTER COMMAND ${tests}/streams --binary $<TARGET_FILE:rainstorm>)
    rs_test(demo_live TIMEOUT 300 LABEL job CLUSTER COMMAND ${tests}/demo --live --binary $<TARGET_FILE:rainstorm>)
    rs_test(transfers TIMEOUT 600 LABEL job CLUSTER COMMAND ${tests}/transfers --binary $<TARGET_FILE:rainstorm>)
    rs_test(chaos_jobs TIMEOUT 600 LABEL job CLUSTER
            COMMAND ${tests}/chaos/jobs --short --binary $<TARGET_FILE:rainstorm>)
    rs_test(chaos_submits TIMEOUT 600 LABEL job LONG CLUSTER
            COMMAND ${tests}/chaos/submits --binary $<TARGET_FILE:rainstorm>)
    rs_test(chaos_files TIMEOUT 900 LABEL job CLUSTER
            COMMAND ${tests}/chaos/files --short --binary $<TARGET_FILE:rainstorm>)
  endif()
  if(RS_CONNECTORS AND NOT RS_SANITIZE)
    foreach(suite kafka postgres s3 parquet)
      set(command ${tests}/connectors/${suite} --binary $<TARGET_FILE:rainstorm>)
      rs_test(connector_${suite} TIMEOUT 900 LABEL job SERVERS COMMAND ${command})
      rs_test(connector_${suite}_long TIMEOUT 1800 LABEL job LONG SERVERS COMMAND ${command} --long)
      set_tests_properties(connector_${suite} connector_${suite}_long PROPERTIES SKIP_RETURN_CODE 77)
    endforeach()
    rs_test(connector_kafka_acls TIMEOUT 900 LABEL job LONG SERVERS
            COMMAND ${tests}/connectors/kafka_acls --binary $<TARGET_FILE:rainstorm>)
    rs_test(connector_kafka_brokers TIMEOUT 1800 LABEL job LONG SERVERS
            COMMAND ${tests}/connectors/kafka_brokers --binary $<TARGET_FILE:rainstorm> --long)
    set_tests_properties(connector_kafka_acls connector_kafka_brokers PROPERTIES SKIP_RETURN_CODE 77)
    rs_test(connections TIMEOUT 900 LABEL job SERVERS COMMAND ${tests}/connectors/connections --binary $<TARGET_FILE:rainstorm>)
    set_tests_properties(connections PROPERTIES SKIP_RETURN_CODE 77)
    rs_test(rejected_rows TIMEOUT 900 LABEL job SERVERS COMMAND ${tests}/connectors/rejected --binary $<TARGET_FILE:rainstorm>)
    set_tests_properties(rejected_rows PROPERTIES SKIP_RETURN_CODE 77)
    set(command ${tests}/connectors/faults --binary $<TARGET_FILE:rainstorm>)
    rs_test(connector_faults TIMEOUT 900 LABEL job SERVERS COMMAND ${command} --short)
    rs_test(connector_faults_long TIMEOUT 3600 LABEL job LONG SERVERS COMMAND ${command} --faults 500)
    set_tests_properties(connector_faults connector_faults_long PROPERTIES SKIP_RETURN_CODE 77)
  endif()
  rs_test(docs TIMEOUT 300 LABEL job CLUSTER COMMAND ${tests}/docs --binary $<TARGET_FILE:rainstorm>)
  rs_test(demo_lines TIMEOUT 300 LABEL job COMMAND ${tests}/demo --lines --size 3000000
          --folder ${CMAKE_BINARY_DIR}/demo --binary $<TARGET_FILE:rainstorm>)
endif()

# What looks at the whole tree or makes a build of its own: once is enough.
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND RS_SANITIZE STREQUAL "")
  rs_test(tidy TIMEOUT 300 LABEL style QUICK COMMAND ${CMAKE_SOURCE_DIR}/dev tidy)
  # Debian's own interpreter is the one that has python3-pytest.
  rs_test(python_package TIMEOUT 120 LABEL unit QUICK
          COMMAND ${CMAKE_COMMAND} -E env PYTHONDONTWRITEBYTECODE=1 /usr/bin/python3 -m pytest -q)
  rs_test(ui_units TIMEOUT 120 LABEL unit QUICK COMMAND ${CMAKE_SOURCE_DIR}/test/ui --units)
  rs_test(tidy_test TIMEOUT 180 LABEL style COMMAND ${CMAKE_SOURCE_DIR}/tools/tidy_test.py)
  rs_test(file_history_test TIMEOUT 60 LABEL style COMMAND ${CMAKE_SOURCE_DIR}/test/file_history_test.py)
  rs_test(dev_test TIMEOUT 180 LABEL style COMMAND ${CMAKE_SOURCE_DIR}/test/dev_test.py)
  rs_test(packaging_test TIMEOUT 120 LABEL style COMMAND ${CMAKE_SOURCE_DIR}/packaging/packaging_test.py)
  rs_test(library_pins TIMEOUT 300 LABEL style LONG COMMAND ${CMAKE_SOURCE_DIR}/packaging/library_sources.py check)
  rs_test(install TIMEOUT 1200 LABEL job LONG BUILD COMMAND ${CMAKE_SOURCE_DIR}/test/install --short)
  set_tests_properties(install PROPERTIES SKIP_RETURN_CODE 77)
  rs_test(upgrade TIMEOUT 7200 LABEL job LONG ALONE COMMAND ${CMAKE_SOURCE_DIR}/test/upgrade
          --releases ${CMAKE_SOURCE_DIR}/build/releases --binary $<TARGET_FILE:rainstorm>)
  rs_test(systems TIMEOUT 14400 LABEL job LONG ALONE COMMAND ${CMAKE_SOURCE_DIR}/test/systems)
  set_tests_properties(systems PROPERTIES SKIP_RETURN_CODE 77)
  rs_test(arm64 TIMEOUT 5400 LABEL job LONG ALONE COMMAND ${CMAKE_SOURCE_DIR}/dev arm64)
  rs_test(clang_tidy TIMEOUT 3600 LABEL style BUILD COMMAND ${CMAKE_SOURCE_DIR}/tools/lint c++)
  rs_test(asan_short TIMEOUT 2700 LABEL sanitizer BUILD COMMAND ${CMAKE_SOURCE_DIR}/test/sanitized asan --short)
  rs_test(header_check TIMEOUT 3600 LABEL style LONG ALONE
          COMMAND ${CMAKE_COMMAND} --build ${CMAKE_BINARY_DIR} --target header_check)
  rs_test(asan TIMEOUT 5400 LABEL sanitizer LONG ALONE COMMAND ${CMAKE_SOURCE_DIR}/test/sanitized asan)
  rs_test(tsan TIMEOUT 5400 LABEL sanitizer LONG ALONE COMMAND ${CMAKE_SOURCE_DIR}/test/sanitized tsan)
  rs_test(fuzz TIMEOUT 5400 LABEL fuzz LONG ALONE COMMAND ${CMAKE_SOURCE_DIR}/dev fuzz 5)
endif()
