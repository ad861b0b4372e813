# The release links archives where there are any. Half of the time of a short command went into finding, mapping and
# relocating some sixty shared libraries, most of them Abseil's; what has no archive (isa-l) stays shared, as does libc.
# The binary of the packages links those two statically as well (cmake/install.cmake).
# Other flavours keep the shared ones: they link faster, and the sanitizers want it so.
function(rs_archive target archive)
  get_target_property(configurations ${target} IMPORTED_CONFIGURATIONS)
  foreach(configuration ${configurations})
    set_target_properties(${target} PROPERTIES IMPORTED_LOCATION_${configuration} ${archive})
  endforeach()
  set_target_properties(${target} PROPERTIES IMPORTED_LOCATION ${archive})
endfunction()

get_property(imported DIRECTORY PROPERTY IMPORTED_TARGETS)
foreach(target ${imported} protobuf::libprotobuf)
  get_target_property(shared ${target} LOCATION)
  if(target MATCHES "^(absl|protobuf)::" AND shared MATCHES "\\.so[.0-9]*$")
    string(REGEX REPLACE "\\.so[.0-9]*$" ".a" archive ${shared})
    if(EXISTS ${archive})
      rs_archive(${target} ${archive})
    endif()
  endif()
endforeach()

# A module that names one of these (LIBS) gets this target instead of -lNAME.
foreach(name ssl crypto re2 xxhash yaml-cpp zstd z snappy lz4 brotlidec brotlicommon expat lmdb edit tinfo bsd)
  find_library(RS_ARCHIVE_${name} lib${name}.a)
  if(RS_ARCHIVE_${name})
    add_library(${name} STATIC IMPORTED)
    rs_archive(${name} ${RS_ARCHIVE_${name}})
  endif()
endforeach()
if(TARGET ssl)
  target_link_libraries(ssl INTERFACE crypto)
  target_link_libraries(crypto INTERFACE z zstd)  # Debian 13's OpenSSL can compress certificates.
endif()
if(TARGET re2 AND TARGET absl::absl_log)  # Debian 13's RE2 is built on Abseil.
  target_link_libraries(re2 INTERFACE absl::absl_check absl::absl_log absl::flat_hash_map absl::str_format absl::synchronization)
endif()
if(TARGET brotlidec)
  target_link_libraries(brotlidec INTERFACE brotlicommon)
endif()
if(TARGET edit)
  # libc precedes libbsd, since both define getentropy.
  target_link_libraries(edit INTERFACE tinfo -Wl,--push-state,--no-as-needed,-lc,--pop-state bsd)
endif()
add_library(spdlog INTERFACE IMPORTED)  # Only its headers are used.
add_library(fmt INTERFACE IMPORTED)  # as headers: its shared library would bring the shared standard library back
target_compile_definitions(fmt INTERFACE FMT_HEADER_ONLY)
add_link_options(-static-libstdc++ -static-libgcc)
