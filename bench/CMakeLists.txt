# Micro benchmarks, where Google Benchmark is installed: `cmake --build build/release --target micro`.
find_package(benchmark QUIET)
if(benchmark_FOUND)
  add_custom_target(micro)
  file(GLOB sources CONFIGURE_DEPENDS micro_*.cc)
  list(FILTER sources EXCLUDE REGEX "micro_json")
  foreach(source ${sources})
    cmake_path(GET source STEM name)
    add_executable(${name} EXCLUDE_FROM_ALL ${source})
    target_link_libraries(${name} PRIVATE operators benchmark::benchmark)
    add_dependencies(micro ${name})
  endforeach()
endif()

# Our JSON scanner beside simdjson, which is also the reference of bench/rows.py. The product does not use simdjson.
add_executable(micro_json micro_json.cc)
target_link_libraries(micro_json PRIVATE format simdjson)

# Clusters in virtual time, measured by bench/nodes.py.
add_executable(bench_nodes nodes.cc)
target_link_libraries(bench_nodes PRIVATE sim)

# A client of HyDFS, driven by bench/hydfs.py.
add_executable(bench_hydfs hydfs.cc)
target_link_libraries(bench_hydfs PRIVATE optimized_first node)

# RainStorm without the logs of tasks, measured by bench/failures.py.
add_executable(bench_unlogged unlogged.cc ${CMAKE_SOURCE_DIR}/src/main/main.cc)
target_link_libraries(bench_unlogged PRIVATE optimized_first cli)

# All contestants on small inputs: only that they run and agree, never how fast.
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND RS_SANITIZE STREQUAL "")
  rs_test(bench_report_test TIMEOUT 60 LABEL style COMMAND ${CMAKE_SOURCE_DIR}/bench/report_test.py)
  rs_test(bench_published_test TIMEOUT 60 LABEL style COMMAND ${CMAKE_SOURCE_DIR}/bench/published_test.py)
  rs_test(bench_plots_test TIMEOUT 60 LABEL style COMMAND ${CMAKE_SOURCE_DIR}/bench/plots_test.py)
  rs_test(bench_streams_test TIMEOUT 60 LABEL style COMMAND ${CMAKE_SOURCE_DIR}/bench/streams_test.py)
  rs_test(bench_streams_short TIMEOUT 300 LABEL bench LONG ALONE
          COMMAND ${CMAKE_SOURCE_DIR}/bench/streams.py --short -k latency,backlog,silence,soak
          --binary $<TARGET_FILE:rainstorm> --folder ${CMAKE_BINARY_DIR}/bench)
  rs_test(bench_python_short TIMEOUT 300 LABEL bench LONG ALONE
          COMMAND ${CMAKE_SOURCE_DIR}/bench/python_operators.py --short --binary $<TARGET_FILE:rainstorm>
          --folder ${CMAKE_BINARY_DIR}/bench)
  rs_test(bench_spill_short TIMEOUT 300 LABEL bench LONG ALONE
          COMMAND ${CMAKE_SOURCE_DIR}/bench/spill.py --short --binary $<TARGET_FILE:rainstorm> --folder ${CMAKE_BINARY_DIR}/bench)
  if(RS_CONNECTORS)
    rs_test(bench_views_short TIMEOUT 300 LABEL bench LONG ALONE
            COMMAND ${CMAKE_SOURCE_DIR}/bench/views.py --short --binary $<TARGET_FILE:rainstorm> --folder ${CMAKE_BINARY_DIR}/bench)
    rs_test(bench_capture_short TIMEOUT 300 LABEL bench LONG ALONE
            COMMAND ${CMAKE_SOURCE_DIR}/bench/capture.py --short --binary $<TARGET_FILE:rainstorm> --folder ${CMAKE_BINARY_DIR}/bench)
    rs_test(bench_connectors_short TIMEOUT 900 LABEL bench LONG ALONE
            COMMAND ${CMAKE_SOURCE_DIR}/bench/connectors.py --short --binary $<TARGET_FILE:rainstorm>
            --folder ${CMAKE_BINARY_DIR}/bench)
  endif()
  rs_test(bench_rows_short TIMEOUT 300 LABEL bench LONG ALONE
          COMMAND ${CMAKE_SOURCE_DIR}/bench/rows.py --short --binary $<TARGET_FILE:rainstorm>
          --simdjson $<TARGET_FILE:micro_json> --folder ${CMAKE_BINARY_DIR}/bench)
  rs_test(bench_short TIMEOUT 300 LABEL bench LONG ALONE
          COMMAND ${CMAKE_SOURCE_DIR}/bench/run --short --binary $<TARGET_FILE:rainstorm> --folder ${CMAKE_BINARY_DIR}/bench)
  rs_test(bench_queries_short TIMEOUT 300 LABEL bench LONG ALONE
          COMMAND ${CMAKE_SOURCE_DIR}/bench/queries.py --short --binary $<TARGET_FILE:rainstorm>
          --folder ${CMAKE_BINARY_DIR}/bench)
  rs_test(bench_analytics_short TIMEOUT 600 LABEL bench LONG ALONE
          COMMAND ${CMAKE_SOURCE_DIR}/bench/analytics.py --short --binary $<TARGET_FILE:rainstorm>
          --folder ${CMAKE_BINARY_DIR}/bench)
  rs_test(bench_nodes_short TIMEOUT 300 LABEL bench LONG ALONE
          COMMAND ${CMAKE_SOURCE_DIR}/bench/nodes.py --short --binary $<TARGET_FILE:rainstorm>
          --simulator $<TARGET_FILE:bench_nodes> --folder ${CMAKE_BINARY_DIR}/bench)
  rs_test(bench_hydfs_short TIMEOUT 300 LABEL bench LONG ALONE
          COMMAND ${CMAKE_SOURCE_DIR}/bench/hydfs.py --short --binary $<TARGET_FILE:rainstorm>
          --client $<TARGET_FILE:bench_hydfs> --folder ${CMAKE_BINARY_DIR}/bench)
  rs_test(bench_tap_short TIMEOUT 300 LABEL bench LONG ALONE
          COMMAND ${CMAKE_SOURCE_DIR}/bench/tap.py --short --binary $<TARGET_FILE:rainstorm> --folder ${CMAKE_BINARY_DIR}/bench)
  rs_test(bench_rescale_short TIMEOUT 300 LABEL bench LONG ALONE
          COMMAND ${CMAKE_SOURCE_DIR}/bench/rescale.py --short --binary $<TARGET_FILE:rainstorm>
          --folder ${CMAKE_BINARY_DIR}/bench)
  rs_test(bench_failures_short TIMEOUT 300 LABEL bench LONG CLUSTER
          COMMAND ${CMAKE_SOURCE_DIR}/bench/failures.py --short -k own_gaps --rows node --binary $<TARGET_FILE:rainstorm>
          --folder ${CMAKE_BINARY_DIR}/bench)
  rs_test(bench_scale_short TIMEOUT 300 LABEL bench LONG ALONE
          COMMAND ${CMAKE_SOURCE_DIR}/bench/scale.py --short --binary $<TARGET_FILE:rainstorm>
          --simulator $<TARGET_FILE:rainstorm_sim> --folder ${CMAKE_BINARY_DIR}/bench)
  rs_test(bench_jobs_short TIMEOUT 300 LABEL bench LONG ALONE
          COMMAND ${CMAKE_SOURCE_DIR}/bench/jobs.py --short --binary $<TARGET_FILE:rainstorm>
          --folder ${CMAKE_BINARY_DIR}/bench)
endif()
