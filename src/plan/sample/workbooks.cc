#include "plan/sample/workbooks.h"

#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/quote.h"
#include "base/rules.h"
#include "codecs/container.h"
#include "codecs/xlsx/xlsx.h"
#include "format/packing.h"

namespace rs {
Status check_no_workbooks(const SourceSpec& source, std::span<const InputPath> inputs, io::Directory& files) {
  for (const InputPath& input : inputs) {
    if (!input.packed || source.codec == &kXlsxCodec) continue;
    char head[kSignatureBytes];
    const StatusOr<std::unique_ptr<io::File>> file = files.open(input.path, io::OpenMode::kRead);
    if (file.ok() && is_workbook({head, (*file)->read(0, head).value_or(io::ReadResult{}).size}))
      return workbook_is_not_text(quote_word(input.path));
  }
  return Ok();
}

StatusOr<TableSample> sample_workbook(io::File& file, const std::string& name) {
  StatusOr<std::string> bytes = read_workbook_file(file);
  if (!bytes.ok()) return container_error(bytes.status(), kXlsxCodec, name);
  return TableSample{.name = name, .codec = &kXlsxCodec, .definition = *std::move(bytes)};
}

StatusOr<SourceTable> recognize_workbooks(const JobSpec& job, const SampleOfFile& samples,
                                          const std::function<StatusOr<SourceTable>(const SampleOfFile&)>& recognize) {
  constexpr size_t kMostWorkbookNotes = 16;
  RS_CHECK(job.source.codec == &kXlsxCodec, "the source is xlsx:");
  RS_ASSIGN_OR_RETURN(reading, sheet_reading(job.source.options, !job.rules().reads_whole_workbooks));
  std::vector<std::string> notes;
  const auto with_columns = [&](size_t file) -> StatusOr<TableSample> {
    RS_ASSIGN_OR_RETURN(sample, samples(file));
    if (sample.codec != &kXlsxCodec) return std::move(sample);
    const StatusOr<SheetDescription> sheet = describe_sheet(sample.definition, reading);
    if (error_id(sheet.status()) == ErrorId::kTableUnclear) {
      const ErrorReport report = report_of(sheet.status());
      return make_error(ErrorId::kTableUnclear, sample.name + ": " + report.message, report.details);
    }
    if (!sheet.ok()) return container_error(sheet.status(), kXlsxCodec, sample.name);
    for (const std::string& note : sheet->notes)
      if (notes.size() < kMostWorkbookNotes) notes.push_back(sample.name + ": " + note);
    return TableSample{.name = sample.name, .schema = schema_text(sheet->columns), .codec = &kXlsxCodec};
  };
  RS_ASSIGN_OR_RETURN(table, recognize(with_columns));
  table.reading = reading;
  table.notes.insert(table.notes.end(), notes.begin(), notes.end());
  return std::move(table);
}
}  // namespace rs
