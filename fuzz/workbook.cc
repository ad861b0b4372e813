// The bytes as a workbook, as the rows of a sheet, and as each member of an archive whose checksums are right.
#include <cstdint>
#include <iterator>
#include <string>

#include "codecs/xlsx/test_workbooks.h"
#include "codecs/xlsx/workbook.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace rs::codecs::xlsx;
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  number_format_of(bytes);
  rs::sheet_reading({{"cells", bytes}}).IgnoreError();
  text_of_workbook(bytes).IgnoreError();
  const std::string sheet = zip_of(members_of_workbook(bytes, "<si><t>a</t></si>"), size % 2 == 0);
  text_of_workbook(sheet).IgnoreError();
  text_of_workbook(sheet, {{"header", "yes"}, {"empty", "stop"}, {"cells", "B2:F"}}).IgnoreError();
  Members members =
      members_of_workbook(R"(<row><c t="s"><v>0</v></c><c s="1"><v>1</v></c></row>)", "<si><t>a</t></si>");
  std::string changed = zip_of(members, true);
  for (size_t i = 0; i + 3 <= size; i += 3) changed[(data[i] * 256u + data[i + 1]) % changed.size()] = bytes[i + 2];
  text_of_workbook(changed).IgnoreError();
  std::next(members.begin(), static_cast<ptrdiff_t>(size % members.size()))->second = bytes;
  text_of_workbook(zip_of(members, false)).IgnoreError();
  return 0;
}
