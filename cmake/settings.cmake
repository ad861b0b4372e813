# How everything is compiled. One flavour for each preset; SIMD is chosen at run time, so there is no -march.
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # There are none, and the scan would read each source once more.
set(CMAKE_POSITION_INDEPENDENT_CODE ON)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(RS_SANITIZE "" CACHE STRING "address | thread | empty")
option(RS_FUZZERS "With RS_SANITIZE=address, record the coverage that guides the fuzzers" ON)
option(RS_WERROR "Treat warnings as errors, as development and CI do" OFF)

if(CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16 AND NOT CMAKE_CROSSCOMPILING)
  message(FATAL_ERROR "RainStorm needs GCC 16, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_VERSION}. "
                      "Remove ${CMAKE_BINARY_DIR}, and build with ./dev.")
endif()

if(CMAKE_CXX_COMPILER_ID STREQUAL "Clang")  # By itself, it would take Debian's older standard library.
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc_directory)
  add_compile_options(--gcc-install-dir=${gcc_directory})
  add_link_options(--gcc-install-dir=${gcc_directory} -static-libstdc++)
endif()

find_program(CCACHE ccache)
if(CCACHE)
  # Paths below the checkout count as relative, so another checkout finds what this one compiled. In depend mode, ccache
  # does not run the preprocessor a second time.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1
      CCACHE_DEPEND=1 CCACHE_SLOPPINESS=pch_defines,time_macros ${CCACHE})
endif()

find_package(Threads REQUIRED)
find_package(absl REQUIRED)
find_package(GTest REQUIRED)
find_package(Protobuf REQUIRED)
if(CMAKE_BUILD_TYPE STREQUAL "Release" AND RS_SANITIZE STREQUAL "")
  include(cmake/static.cmake)
endif()

add_compile_options(-Wall -Wextra $<$<BOOL:${RS_WERROR}>:-Werror> -Wno-missing-field-initializers -fno-omit-frame-pointer
                    -fstack-protector-strong)
add_compile_options(-Wno-cpp)  # Debian's Abseil includes <ciso646>, of which the standard library warns.
# GCC saves about a tenth of its time if it collects garbage only above 1 GiB.
add_compile_options($<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=1048576>)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  add_compile_options(-fcf-protection)
elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  # A task that is replayed on another node must produce the same bytes. As on x86-64, char is therefore signed, and a
  # multiplication is rounded before its result is added.
  add_compile_options(-mbranch-protection=standard -fsigned-char -ffp-contract=off -Wno-psabi)
endif()
if(CMAKE_BUILD_TYPE STREQUAL "Release")
  add_compile_options(-O2)
  add_compile_definitions(_FORTIFY_SOURCE=2 _GLIBCXX_ASSERTIONS)
  set(CMAKE_CXX_FLAGS_RELEASE "")
  # These options are for code that no row passes through. At -Og, GCC's warnings about control flow are mostly false.
  set(RS_OPTIMIZE_SOME -O1)
  set(RS_OPTIMIZE_LITTLE -Og -Wno-maybe-uninitialized -Wno-return-type)
endif()
# Without optimization GCC does not see that RS_CHECK(false) ends a function that has destructors to run.
add_compile_options($<$<CONFIG:Debug>:-Wno-return-type>)
add_link_options(-pie -Wl,-z,relro,-z,now,--as-needed)
include(CheckPIESupported)
check_pie_supported()

if(RS_SANITIZE STREQUAL "address")
  # By Clang, so that the same objects serve the tests and the fuzzers. The checks that are left out cost a third of the
  # build, and what they find crashes here anyway.
  add_compile_options($<$<BOOL:${RS_FUZZERS}>:-fsanitize=fuzzer-no-link> -fsanitize=address,undefined
                      -fno-sanitize=null,alignment,object-size,vptr -fno-sanitize-recover=undefined)
  add_link_options(-fsanitize=address,undefined)
elseif(RS_SANITIZE STREQUAL "thread")
  # Asio's fences are invisible to the sanitizer; what it hands from thread to thread goes through mutexes too.
  add_compile_options(-fsanitize=thread -Wno-maybe-uninitialized -Wno-tsan)
  add_link_options(-fsanitize=thread)
endif()
