// The only file that uses Apache Arrow. It implements converter/column_file.h, and turns exceptions into values.
#include <arrow/buffer.h>
#include <arrow/io/file.h>
#include <arrow/util/key_value_metadata.h>
#include <parquet/column_reader.h>
#include <parquet/column_writer.h>
#include <parquet/file_reader.h>
#include <parquet/file_writer.h>

#include <algorithm>
#include <cstring>
#include <type_traits>
#include <utility>

#include "base/check.h"
#include "codecs/parquet/column_file.h"

namespace rs::codecs {
namespace {
using parquet::LogicalType;

constexpr std::pair<Physical, parquet::Type::type> kPhysicalTypes[] = {
    {Physical::kBoolean, parquet::Type::BOOLEAN},  {Physical::kInt32, parquet::Type::INT32},
    {Physical::kInt64, parquet::Type::INT64},      {Physical::kInt96, parquet::Type::INT96},
    {Physical::kFloat, parquet::Type::FLOAT},      {Physical::kDouble, parquet::Type::DOUBLE},
    {Physical::kBytes, parquet::Type::BYTE_ARRAY}, {Physical::kFixedBytes, parquet::Type::FIXED_LEN_BYTE_ARRAY}};
constexpr std::pair<Logical, LogicalType::Type::type> kLogicalTypes[] = {
    {Logical::kInteger, LogicalType::Type::INT},       {Logical::kDecimal, LogicalType::Type::DECIMAL},
    {Logical::kFloat16, LogicalType::Type::FLOAT16},   {Logical::kText, LogicalType::Type::STRING},
    {Logical::kText, LogicalType::Type::ENUM},         {Logical::kJson, LogicalType::Type::JSON},
    {Logical::kUuid, LogicalType::Type::UUID},         {Logical::kDate, LogicalType::Type::DATE},
    {Logical::kTime, LogicalType::Type::TIME},         {Logical::kTimestamp, LogicalType::Type::TIMESTAMP},
    {Logical::kInterval, LogicalType::Type::INTERVAL}, {Logical::kNull, LogicalType::Type::NIL},
    {Logical::kList, LogicalType::Type::LIST},         {Logical::kMap, LogicalType::Type::MAP}};

template <class Action>
Status guarded(absl::StatusCode code, const Action& action) {
  try {
    action();
    return Ok();
  } catch (const std::bad_alloc&) {
    return absl::ResourceExhaustedError("out of memory");
  } catch (const std::exception& error) {
    return {code, error.what()};
  }
}

// Calls `action` with a value of Arrow's class for this physical type.
template <class Action>
void with_type(parquet::Type::type type, const Action& action) {
  if (type == parquet::Type::BOOLEAN) return action(parquet::BooleanType());
  if (type == parquet::Type::INT32) return action(parquet::Int32Type());
  if (type == parquet::Type::INT64) return action(parquet::Int64Type());
  if (type == parquet::Type::INT96) return action(parquet::Int96Type());
  if (type == parquet::Type::FLOAT) return action(parquet::FloatType());
  if (type == parquet::Type::DOUBLE) return action(parquet::DoubleType());
  if (type == parquet::Type::BYTE_ARRAY) return action(parquet::ByteArrayType());
  RS_CHECK(type == parquet::Type::FIXED_LEN_BYTE_ARRAY, "Parquet has eight physical types");
  action(parquet::FLBAType());
}

void read_parameters(const LogicalType& type, SchemaNode* node) {
  const auto read_time = [node](const auto& time) {
    node->scale = 3 * time.time_unit();
    node->is_utc = time.is_adjusted_to_utc();
  };
  if (type.is_time()) read_time(static_cast<const parquet::TimeLogicalType&>(type));
  if (type.is_timestamp()) read_time(static_cast<const parquet::TimestampLogicalType&>(type));
  if (type.is_int()) {
    node->precision = static_cast<const parquet::IntLogicalType&>(type).bit_width();
    node->is_unsigned = !static_cast<const parquet::IntLogicalType&>(type).is_signed();
  } else if (type.is_decimal()) {
    node->precision = static_cast<const parquet::DecimalLogicalType&>(type).precision();
    node->scale = static_cast<const parquet::DecimalLogicalType&>(type).scale();
  }
}

SchemaNode read_node(const parquet::schema::Node& from) {
  SchemaNode node{from.name(), from.is_repeated()   ? Repetition::kRepeated
                               : from.is_optional() ? Repetition::kOptional
                                                    : Repetition::kRequired};
  for (const auto& [logical, type] : kLogicalTypes)
    if (type == from.logical_type()->type()) node.logical = logical;
  read_parameters(*from.logical_type(), &node);
  if (from.is_group()) {
    const auto& group = static_cast<const parquet::schema::GroupNode&>(from);
    for (int i = 0; i < group.field_count(); ++i) node.children.push_back(read_node(*group.field(i)));
    return node;
  }
  const auto& leaf = static_cast<const parquet::schema::PrimitiveNode&>(from);
  for (const auto& [physical, type] : kPhysicalTypes)
    if (type == leaf.physical_type()) node.physical = physical;
  if (node.physical == Physical::kFixedBytes) node.length = leaf.type_length();
  return node;
}

std::shared_ptr<const LogicalType> written_type(const SchemaNode& node) {
  const auto unit = static_cast<LogicalType::TimeUnit::unit>(std::min(node.scale / 3, 3));
  switch (node.logical) {
    case Logical::kInteger:
      return LogicalType::Int(node.precision, !node.is_unsigned);
    case Logical::kDecimal:
      return LogicalType::Decimal(node.precision, node.scale);
    case Logical::kText:
      return LogicalType::String();
    case Logical::kJson:
      return LogicalType::JSON();
    case Logical::kUuid:
      return LogicalType::UUID();
    case Logical::kDate:
      return LogicalType::Date();
    case Logical::kTime:
      return LogicalType::Time(node.is_utc, unit);
    case Logical::kTimestamp:
      return LogicalType::Timestamp(node.is_utc, unit);
    case Logical::kList:
      return LogicalType::List();
    case Logical::kMap:
      return LogicalType::Map();
    default:
      RS_CHECK(node.logical == Logical::kNone, "the other logical types are only read");
      return node.physical == Physical::kGroup ? nullptr : LogicalType::None();
  }
}

parquet::schema::NodePtr written_node(const SchemaNode& node) {
  const auto repetition = node.repetition == Repetition::kRepeated   ? parquet::Repetition::REPEATED
                          : node.repetition == Repetition::kOptional ? parquet::Repetition::OPTIONAL
                                                                     : parquet::Repetition::REQUIRED;
  for (const auto& [physical, type] : kPhysicalTypes)
    if (physical == node.physical)
      return parquet::schema::PrimitiveNode::Make(node.name, repetition, written_type(node), type,
                                                  node.length > 0 ? node.length : -1);
  parquet::schema::NodeVector children;
  for (const SchemaNode& child : node.children) children.push_back(written_node(child));
  return parquet::schema::GroupNode::Make(node.name, repetition, children, written_type(node));
}

template <class Type>
void read_batch(parquet::TypedColumnReader<Type>& column, ColumnBatch* batch) {
  using Value = typename Type::c_type;
  constexpr int64_t kMostEntries = 1024;
  Value values[kMostEntries];
  // Long values that a dictionary repeats could fill the memory, so those are copied in short batches.
  const int64_t wanted = std::is_class_v<Value> ? kMostEntries / 16 : kMostEntries;
  batch->definitions.assign(wanted, 0);
  batch->repetitions.assign(wanted, 0);
  int64_t count = 0;
  const int64_t entries =
      column.ReadBatch(wanted, batch->definitions.data(), batch->repetitions.data(), values, &count);
  batch->definitions.resize(entries);
  batch->repetitions.resize(entries);
  for (const Value& value : std::span(values, count)) {
    if constexpr (std::is_floating_point_v<Value>)
      batch->reals.push_back(value);
    else if constexpr (std::is_integral_v<Value>)
      batch->integers.push_back(value);
    else if constexpr (std::is_same_v<Value, parquet::ByteArray>)
      batch->add_bytes({reinterpret_cast<const char*>(value.ptr), value.len});
    else if constexpr (std::is_same_v<Value, parquet::Int96>)
      batch->add_bytes({reinterpret_cast<const char*>(&value), sizeof value});
    else
      batch->add_bytes({reinterpret_cast<const char*>(value.ptr), static_cast<size_t>(column.descr()->type_length())});
  }
}

template <class Type>
void write_batch(const ColumnBatch& batch, parquet::TypedColumnWriter<Type>& column) {
  using Value = typename Type::c_type;
  const size_t count = std::max(batch.integers.size(), batch.reals.size());
  const auto values = std::make_unique<Value[]>(count + 1);
  for (size_t i = 0; i < count; ++i) {
    if constexpr (std::is_floating_point_v<Value>)
      values[i] = static_cast<Value>(batch.reals[i]);
    else if constexpr (std::is_integral_v<Value>)
      values[i] = static_cast<Value>(batch.integers[i]);
    else if constexpr (std::is_same_v<Value, parquet::ByteArray>)
      values[i] = Value(batch.bytes_at(i));
    else if constexpr (std::is_same_v<Value, parquet::FLBA>)
      values[i].ptr = reinterpret_cast<const uint8_t*>(batch.bytes_at(i).data());
  }
  column.WriteBatch(static_cast<int64_t>(batch.definitions.size()), batch.definitions.data(), batch.repetitions.data(),
                    values.get());
}

class ArrowReader final : public ColumnReader {
 public:
  explicit ArrowReader(std::unique_ptr<parquet::ParquetFileReader> file)
      : file_(std::move(file)), schema_(read_node(*file_->metadata()->schema()->group_node())) {}

  const SchemaNode& schema() const override { return schema_; }
  size_t row_groups() const override { return file_->metadata()->num_row_groups(); }

  StatusOr<int64_t> open_row_group(size_t group) override {
    int64_t rows = 0;
    RS_RETURN_IF_ERROR(guarded(absl::StatusCode::kDataLoss, [&] {
      columns_.clear();
      group_ = file_->RowGroup(static_cast<int>(group));
      rows = group_->metadata()->num_rows();
      for (int i = 0; i < file_->metadata()->num_columns(); ++i)
        columns_.push_back(rows > 0 ? group_->Column(i) : nullptr);
    }));
    return rows;
  }

  Status read(size_t column, ColumnBatch* batch) override {
    RS_CHECK(column < columns_.size() && batch->definitions.empty(), "a column of the open row group is read");
    parquet::ColumnReader* const reader = columns_[column].get();
    return guarded(absl::StatusCode::kDataLoss, [&] {
      if (reader == nullptr || !reader->HasNext()) return;
      with_type(reader->type(),
                [&]<class Type>(Type) { read_batch(static_cast<parquet::TypedColumnReader<Type>&>(*reader), batch); });
    });
  }

 private:
  const std::unique_ptr<parquet::ParquetFileReader> file_;
  const SchemaNode schema_;
  std::shared_ptr<parquet::RowGroupReader> group_;
  std::vector<std::shared_ptr<parquet::ColumnReader>> columns_;
};

class ArrowOutput final : public arrow::io::OutputStream {
 public:
  explicit ArrowOutput(Output output) : output_(std::move(output)) {}
  using Writable::Write;
  arrow::Status Write(const void* data, int64_t size) override {
    position_ += size;
    const Status status = output_({static_cast<const char*>(data), static_cast<size_t>(size)});
    return status.ok() ? arrow::Status::OK() : arrow::Status::IOError(std::string(status.message()));
  }
  arrow::Result<int64_t> Tell() const override { return position_; }
  arrow::Status Close() override { return arrow::Status::OK(); }
  bool closed() const override { return false; }

 private:
  const Output output_;
  int64_t position_ = 0;
};

class ArrowWriter final : public ColumnWriter {
 public:
  explicit ArrowWriter(std::unique_ptr<parquet::ParquetFileWriter> file) : file_(std::move(file)) {}

  Status write(const std::vector<ColumnBatch>& columns) override {
    RS_CHECK(std::cmp_equal(columns.size(), file_->num_columns()), "a row has all columns");
    return guarded(absl::StatusCode::kInternal, [&] {
      if (group_ == nullptr) group_ = file_->AppendBufferedRowGroup();
      for (size_t i = 0; i < columns.size(); ++i) {
        parquet::ColumnWriter& writer = *group_->column(static_cast<int>(i));
        with_type(writer.type(), [&]<class Type>(Type) {
          write_batch(columns[i], static_cast<parquet::TypedColumnWriter<Type>&>(writer));
        });
      }
    });
  }
  Status end_row_group() override {
    RS_CHECK(group_ != nullptr, "a row group has rows");
    return guarded(absl::StatusCode::kInternal, [&] { std::exchange(group_, nullptr)->Close(); });
  }
  Status close() override {
    return guarded(absl::StatusCode::kInternal, [&] { file_->Close(); });
  }

 private:
  const std::unique_ptr<parquet::ParquetFileWriter> file_;
  parquet::RowGroupWriter* group_ = nullptr;
};
}  // namespace

StatusOr<std::unique_ptr<ColumnReader>> open_reader(int descriptor) {
  const auto file = arrow::io::ReadableFile::Open(descriptor);
  if (!file.ok()) return absl::InternalError(file.status().message());
  parquet::ReaderProperties properties;
  properties.enable_buffered_stream();  // Otherwise a whole row group is held in memory.
  properties.set_buffer_size(64 << 10);
  properties.set_page_checksum_verification(true);
  std::unique_ptr<ColumnReader> reader;
  RS_RETURN_IF_ERROR(guarded(absl::StatusCode::kDataLoss, [&] {
    reader = std::make_unique<ArrowReader>(parquet::ParquetFileReader::Open(*file, properties));
  }));
  return reader;
}

StatusOr<std::unique_ptr<ColumnWriter>> open_writer(const SchemaNode& schema, const std::string& compression,
                                                    Output output) {
  parquet::WriterProperties::Builder properties;
  properties.enable_page_checksum()->compression(compression == "zstd"     ? parquet::Compression::ZSTD
                                                 : compression == "snappy" ? parquet::Compression::SNAPPY
                                                 : compression == "gzip"   ? parquet::Compression::GZIP
                                                                           : parquet::Compression::UNCOMPRESSED);
  std::unique_ptr<ColumnWriter> writer;
  RS_RETURN_IF_ERROR(guarded(absl::StatusCode::kInternal, [&] {
    const auto root = std::static_pointer_cast<parquet::schema::GroupNode>(written_node(schema));
    writer = std::make_unique<ArrowWriter>(
        parquet::ParquetFileWriter::Open(std::make_shared<ArrowOutput>(std::move(output)), root, properties.build(),
                                         arrow::key_value_metadata({"rainstorm.version"}, {RAINSTORM_VERSION})));
  }));
  return writer;
}

std::string library_version() { return CREATED_BY_VERSION; }
}  // namespace rs::codecs
