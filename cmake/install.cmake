# What `cmake --install` installs, and the static binary of the packages (docs/operating/packages.md).

# rs_install(TARGET COMPONENT name [EXCLUDE_FROM_ALL]): the binary, the files that it prints itself, and the manual.
function(rs_install target)
  install(TARGETS ${target} RUNTIME DESTINATION bin ${ARGN})
  set(printed ${CMAKE_BINARY_DIR}/share/${target})
  add_custom_command(TARGET ${target} POST_BUILD
    COMMAND ${CMAKE_COMMAND} -E make_directory ${printed}
    COMMAND ${target} help man > ${printed}/rainstorm.1
    COMMAND ${target} completion bash > ${printed}/rainstorm
    COMMAND ${target} completion zsh > ${printed}/_rainstorm
    COMMAND ${target} completion fish > ${printed}/rainstorm.fish)
  install(FILES ${printed}/rainstorm.1 DESTINATION share/man/man1 ${ARGN})
  install(FILES ${printed}/rainstorm DESTINATION share/bash-completion/completions ${ARGN})
  install(FILES ${printed}/_rainstorm DESTINATION share/zsh/site-functions ${ARGN})
  install(FILES ${printed}/rainstorm.fish DESTINATION share/fish/vendor_completions.d ${ARGN})
  install(FILES README.md ARCHITECTURE.md CHANGELOG.md LICENSE DESTINATION share/doc/rainstorm ${ARGN})
  install(DIRECTORY docs DESTINATION share/doc/rainstorm ${ARGN})
  install(FILES packaging/node.yaml packaging/rainstorm.service packaging/prometheus-alerts.yml
          DESTINATION share/doc/rainstorm/examples ${ARGN})
endfunction()

if(RS_SANITIZE)
  return()
endif()
rs_install(rainstorm COMPONENT program)

if(CMAKE_BUILD_TYPE STREQUAL "Release")
  # The same objects, linked with the archives of libc and ISA-L. It is a second binary because ISA-L's source must be
  # downloaded for it, and because the tests of power loss need LD_PRELOAD.
  set(static ${CMAKE_BINARY_DIR}/static)
  add_custom_command(OUTPUT ${static}/lib/libisal.a DEPENDS packaging/static-library packaging/libraries.lock
                     COMMAND ${CMAKE_SOURCE_DIR}/packaging/static-library isal ${static})
  add_executable(rainstorm_static EXCLUDE_FROM_ALL src/main/main.cc ${static}/lib/libisal.a)
  target_link_libraries(rainstorm_static PRIVATE optimized_first cli)
  target_link_directories(rainstorm_static PRIVATE ${static}/lib)
  set_property(TARGET rainstorm_static PROPERTY POSITION_INDEPENDENT_CODE)  # Set either way, it undoes -static-pie.
  target_compile_options(rainstorm_static PRIVATE -fPIE)
  set_target_properties(rainstorm_static PROPERTIES
    OUTPUT_NAME rainstorm RUNTIME_OUTPUT_DIRECTORY ${static} SKIP_BUILD_RPATH ON LINK_DEPENDS ${static}/lib/libisal.a
    LINK_OPTIONS "-static-pie;-s;-Wl,-z,relro,-z,now,-z,noexecstack,--gc-sections")
  # A libstdc++ that was built for an older glibc refers to these weakly, so a static link would leave them null.
  foreach(function cond_broadcast cond_destroy cond_signal cond_wait create detach getspecific join key_create key_delete
          mutex_lock mutex_unlock once rwlock_rdlock rwlock_unlock rwlock_wrlock setspecific)
    target_link_options(rainstorm_static PRIVATE LINKER:--undefined=pthread_${function})
  endforeach()
  target_link_options(rainstorm_static PRIVATE LINKER:--undefined=sched_yield)
  rs_install(rainstorm_static COMPONENT static EXCLUDE_FROM_ALL)
endif()
