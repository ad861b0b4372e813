// The words with which a sink reports that a confirmed transaction is gone. Only the incarnation that got the
// confirmation can know that, and the transaction may survive in some partitions, so the leader looks for these words
// in a failure and starts no successor (L3).
#pragma once

namespace rs {
constexpr char kKafkaLostTransactions[] = "the brokers have lost transactions in ";
}  // namespace rs
