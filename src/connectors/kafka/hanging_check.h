// A coordinator may end a transaction without telling a partition that has no leader (KAFKA-20734). The transaction
// then hangs there, and the same writer's next commit in that partition also commits the aborted messages. This class
// keeps a writer from a topic until that is ruled out (docs/internals/design/connectors.md#hanging-transactions). It
// belongs to the writer's thread.
#pragma once
#include <set>
#include <string>

#include "connectors/kafka/cluster.h"

namespace rs {
class HangingCheck {
 public:
  void note_marker() { has_marker_ = true; }  // A writer without a marker has never sent a result.
  void note_new_producer();
  void note_commit(const KafkaOffsets& ends);  // See KafkaProducer::take_delivered_ends().

  // Call it before sending to the topic. It fails with kServerAway while an aborted transaction of this writer may be
  // open there, or in another topic that it has used. Only a producer's first call for a topic makes requests.
  Status admit(KafkaCluster& cluster, const std::string& topic);

 private:
  Status check_suspects(KafkaCluster& cluster);

  bool has_marker_ = false;
  std::set<std::string> admitted_;  // The present producer may have sent messages to these topics.
  std::set<std::string> suspects_;  // An earlier producer may have, and they have not been checked since.
  std::set<std::string> checked_;   // They were suspects once, so no other process has left anything there.
  KafkaOffsets awaited_;            // For the suspects: all messages of earlier producers lie before these offsets.
  KafkaOffsets committed_;          // The offsets after the last messages whose commit this object has seen.
};
}  // namespace rs
