// What etcd is asked, and what it says, in the words of message.h: its JSON gateway (`/v3/...`, as of etcd 3.4). Pure.
//
// All keys of a cluster stand below a prefix of its own. Revisions are etcd's, a compare is one of mod_revision, and a
// transaction that is refused answers with the entry of its session (session.h), read in the same moment.
//
// Few errors prove that nothing was written: a compare that did not hold, a lease that is gone, a request that etcd
// can't read. After all others (no leader, a time limit of etcd's own, even "database space exceeded", which it also
// says after a write) whoever asked reads back what happened.
#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "meta/message.h"

namespace rs::io {
struct EtcdCall {  // POST
  std::string path, body;
};

struct EtcdPage {  // of a snapshot
  Revision at;     // of the first one; later ones are asked for as of that revision
  std::vector<MetaEntry> entries;
  bool more = false;
};

struct EtcdNews {  // a line of a watch's answer
  enum class Kind { kChanges, kCompacted, kOver };
  Kind kind = Kind::kChanges;
  std::vector<MetaSeen> changes;  // without the question's number; one for each revision, in order
  bool fragment = false;          // more of the last revision may follow
  std::string why;                // kOver
};

bool settles(const MetaQuestion& question, const Status& said);  // what became of it

EtcdCall etcd_login_call(const std::string& user, const std::string& password);
// Returns the token in the response to a login, or "" if etcd has authentication disabled. Fails with kPermissionDenied
// if the user or the password is wrong.
StatusOr<std::string> etcd_token(int http_status, std::string_view body);
// True if etcd did not execute a request because its token is missing or no longer valid.
bool etcd_wants_login(int http_status, std::string_view body);

class EtcdWords {
 public:
  explicit EtcdWords(std::string prefix) : prefix_(std::move(prefix)) {}

  EtcdCall question(const MetaQuestion& question) const;  // all but watches
  // Errors with etcd's own code; settles() says which of them are the store's answer.
  MetaAnswer answer(const MetaAsk& ask, int http_status, std::string_view body) const;

  // Keys below `watched`, from `from` on; `at` 0: as of now. kOutOfRange: that revision was compacted.
  EtcdCall page(const std::string& watched, const std::string& from, Revision at) const;
  StatusOr<EtcdPage> page_of(int http_status, std::string_view body) const;

  EtcdCall watch(const std::string& watched, Revision after) const;
  EtcdNews news(std::string_view line) const;

 private:
  std::string key(std::string_view key) const;  // as JSON
  std::string end_of(std::string_view watched) const;

  const std::string prefix_;
};
}  // namespace rs::io
