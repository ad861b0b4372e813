#include "connectors/s3/range_reads.h"

#include <map>
#include <string>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "connectors/columnar/columnar_source.h"
#include "connectors/hydfs/remote_files.h"
#include "connectors/s3/client.h"
#include "format/packing.h"

namespace rs::s3 {
namespace {
class RangeReply final : public PendingReply {
 public:
  RangeReply(Client* client, Call<storage::Reply>::Function function) : call_(client, std::move(function)) {}
  std::optional<StatusOr<storage::Reply>> take() override { return call_.take(); }

 private:
  Call<storage::Reply> call_;
};

StatusOr<storage::Reply> read_object_range(Bucket& bucket, const Object& object, const storage::Read& read,
                                           bool is_text) {
  StatusOr<std::string> bytes = bucket.read(object, read.offset, read.length);
  if (error_id(bytes.status()) == ErrorId::kSourceVanished)
    return make_error(ErrorId::kSourceVanished, report_of(bytes.status()).message,
                      {{"next",
                        "restore the object, or start over with --fresh; --skip-missing works only for a "
                        "source with read=in-order"}});
  RS_RETURN_IF_ERROR(bytes.status());
  if (is_text && read.offset == 0 && packing_of(*bytes) != Packing::kNone)
    return make_error(ErrorId::kInputKind, read.target.name + " is compressed or binary, unlike the other objects",
                      {{"next", "add read=in-order after the source, and start over with --fresh"}});
  return storage::Reply(storage::Bytes{*std::move(bytes)});
}

class RangeReads final : public StorageClient {
 public:
  RangeReads(const SourceContext& context, const ExternalEnd& end, const ExternalAccess& access,
             std::vector<Object> objects)
      : client_(access, end.url, Backoff(context.clock, context.waits), context.woken),
        is_text_(context.graph.source.columnar.empty()) {
    RS_CHECK(objects.size() == context.graph.files.size(), "each object is a file of the job");
    for (size_t i = 0; i < objects.size(); ++i) objects_[context.graph.files[i].path] = std::move(objects[i]);
  }

  std::unique_ptr<PendingReply> send(storage::Request request, std::function<void()>) override {
    const auto* const read = std::get_if<storage::Read>(&request);
    RS_CHECK(read != nullptr, "a source of files only reads");
    return std::make_unique<RangeReply>(
        &client_, [object = objects_.at(read->target.name), range = *read, is_text = is_text_](Bucket& bucket) {
          return read_object_range(bucket, object, range, is_text);
        });
  }

 private:
  Client client_;
  const bool is_text_;
  std::map<std::string, Object> objects_;  // By the name of the file.
};
}  // namespace

std::unique_ptr<Source> open_ranges(const SourceContext& context, const ExternalEnd& end, const ExternalAccess& access,
                                    std::vector<Object> objects) {
  auto reads = std::make_unique<RangeReads>(context, end, access, std::move(objects));
  if (context.graph.source.columnar.empty()) return open_remote_files(context, std::move(reads));
  StorageClient* const client = reads.get();
  return open_columnar_source(context, client, std::move(reads));
}
}  // namespace rs::s3
