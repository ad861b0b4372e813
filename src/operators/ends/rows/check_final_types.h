// The last operator before a sink of Parquet or Avro files in a job with Rules::has_final_types. It refuses the rows of
// JSON that the file could not hold.
#pragma once
#include <memory>
#include <string>

#include "operators/ends/rows/rows.h"

namespace rs {
struct CheckFinalTypes {
  static constexpr StoredForm kForm = {.name = "check-parquet-types", .version = 2};
  static constexpr OperatorTraits kTraits = CheckParquetTypes::kTraits;
  CheckParquetTypes casts;
  std::string planned;   // Further columns, whose values must fit unchanged wherever their type is final.
  bool is_avro = false;  // Avro holds more digits of `numeric` than Parquet, and any duration or offset.
};
template <class Fields>
void fields_of(CheckFinalTypes& check, Fields& f) {
  f(check.casts, check.planned, check.is_avro);
}

std::unique_ptr<Operator> make_check_final_types(const CheckFinalTypes& spec);
VerbPtr check_final_types_verb(CheckFinalTypes check);
}  // namespace rs
