// For a verb whose stored options tell by themselves whether they have the fields that version 2 of its form has added.
// Such a verb writes version 2 only if it uses one of these, and one function reads both
// (docs/internals/formats/job.md).
#pragma once
#include "operators/descriptor.h"

namespace rs {
constexpr StoredForm form_in_version(StoredForm first, bool needs_second) {
  if (needs_second) first.version = 2;
  return first;
}

inline VerbDecoder in_version(uint8_t version, VerbDecoder first) { return {{first.form.name, version}, first.read}; }
inline VerbDecoder second_version_of(VerbDecoder first) { return {form_in_version(first.form, true), first.read}; }
}  // namespace rs
