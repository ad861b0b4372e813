// The functions of each source file. Their order is that of the reference.
#pragma once
#include <cstdint>
#include <optional>
#include <span>

#include "rows/functions/row_kernel.h"

namespace rs::rows {
constexpr uint32_t kAnyCount = UINT32_MAX;

std::span<const Function> arithmetic_functions();
std::span<const Function> comparison_functions();
std::span<const Function> math_functions();
std::span<const Function> text_functions();
std::span<const Function> pattern_functions();
std::span<const Function> calendar_functions();
std::span<const Function> time_format_functions();
std::span<const Function> json_functions();
std::span<const Function> member_functions();
std::span<const Function> cast_functions();
std::span<const Function> partition_functions();
std::span<const Function> verb_functions();
std::span<const Function> address_functions();
std::span<const Function> query_functions();
std::span<const Function> typed_functions();
std::span<const Function> recoding_functions();
std::span<const Function> trigonometric_functions();
std::span<const Function> integer_functions();
std::span<const Function> letter_functions();
std::span<const Function> template_functions();
std::span<const Function> similarity_functions();
std::span<const Function> encoding_functions();
std::span<const Function> date_functions();
std::span<const Function> to_char_functions();
std::span<const Function> list_functions();
std::span<const Function> object_functions();
std::span<const Function> postgres_functions();
std::span<const Function> jsonb_functions();

// A time of syslog has no year. A time that is computed from one is spelled without a year too, so that it is still
// refused in a comparison with a dated time.
bool has_no_year(const Value& time);
Value derived_time(const Value& source, Value result, Arena* arena);  // `result` may be null.
Value refuse_no_year(Operands& in, size_t argument);

// A day that the new month lacks becomes its last day. The result may lie outside the calendar.
int64_t moved_by_months(int64_t time, int64_t months);

// For isfinite() and isinf(): returns the first argument as a number, which for a time is infinite or zero. nullopt:
// the result is null, or the row has been refused.
std::optional<double> number_or_time(Operands& in);

// Like std::string_view::find(), but in linear time.
size_t find_part(std::string_view text, std::string_view part);

// Rounds half away from zero, also before the point if `places` is negative. The result never has more places than
// `number`, which is kInteger or kDecimal.
Value round_exact(const Value& number, int64_t places);
}  // namespace rs::rows
