#include "plan/sample/united_schema.h"

#include "gtest/gtest.h"

namespace rs {
namespace {
TEST(UnitedSchemaTest, WidensNumbersAndMatchesMembersByName) {
  DataType all = parse_schema("n:bigint,d:decimal(4,2),s:struct(a:text),x:text").value();
  std::vector<std::string> conflicts;
  for (const char* other : {"x:date,d:bigint,s:struct(b:date)", "late:boolean,n:double,x:text"})
    unite_types(parse_schema(other).value(), &all, &conflicts);
  EXPECT_EQ(all, parse_schema("n:double?,d:decimal(21,2),s:struct(a:text,b:date),x:any,late:boolean").value());
  EXPECT_EQ(conflicts, std::vector<std::string>{"x"});
}
}  // namespace
}  // namespace rs
