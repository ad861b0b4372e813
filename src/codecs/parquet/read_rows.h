// Assembles the columns of a Parquet file into rows, and writes each as a JSON object on one line.
#pragma once
#include "codecs/parquet/column_file.h"

namespace rs::codecs {
// Every row has all columns, in the order of the schema. `output` gets whole lines. Errors: kDataLoss.
Status read_rows(ColumnReader* file, const Output& output);
}  // namespace rs::codecs
