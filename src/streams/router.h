// Passes requests for a stream with several partitions on to those partitions (S9). An append without a writer goes to
// the one that its label decides. Requests that describe, change or fence the whole stream go to all of them.
#pragma once
#include <map>
#include <memory>
#include <string>

#include "hydfs/file_system.h"
#include "storage/service.h"

namespace rs::streams {
class Router {
 public:
  Router(hydfs::FileSystem* fs, io::Random* random) : fs_(fs), random_(random) {}

  // Follows the contract of call_stream(). The router must outlive the call.
  std::unique_ptr<storage::Call> call(storage::Request request, storage::Service::Done done);

 private:
  class RoutedCall;
  struct Whole {
    Uuid id;
    uint32_t partitions = 0;
  };

  hydfs::FileSystem* const fs_;
  io::Random* const random_;
  std::map<std::string, Whole> known_;  // The partitioned streams, by name. An entry may be outdated.
};
}  // namespace rs::streams
