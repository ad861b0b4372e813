#include "sim/jobs/replica_faults.h"

#include <algorithm>

#include "base/check.h"
#include "base/time.h"

namespace rs::sim {
ReplicaFaults::ReplicaFaults(const Weather& workload, io::SimWorld* world, NodeCluster* cluster, JobClients* clients)
    : world_(*world), cluster_(*cluster), clients_(*clients), random_(world->seed, "replica faults") {
  damages_ = workload.knob("damages").draw(&random_);
  cleanings_ = workload.knob("cleanings").draw(&random_);
  new_nodes_ = workload.knob("new_nodes").draw(&random_);
  RS_CHECK(cleanings_ <= 1, "there is one file to remove");
}

// A task that asks its node for bytes whose places it knows has failed to read them directly. Jobs have one input.
void ReplicaFaults::says(const TaskLife& life, io::ConnectionId, const io::Frame& frame) {
  if (!places_.contains(life.process()) || !node_message_bounds().contains(frame.type)) return;
  const NodeMessage message = decode_message(frame).value();
  const auto* asked = std::get_if<StorageRequest>(&message);
  if (asked == nullptr || asked->takes_places) return;
  const storage::Request request = request_of(*asked).value();
  const auto* read = std::get_if<storage::Read>(&request);
  const std::vector<ReplicaPlace>& places = places_.at(life.process());
  if (read == nullptr || read->offset < places.front().offset) return;
  const auto exists = [this](const ReplicaPlace& place) { return world_.disk.exists(place.path); };
  const bool all_exist = std::ranges::all_of(places, exists);
  ++counts_[all_exist ? "direct reads that met damage" : "direct reads that met a deleted segment"];
  places_.erase(life.process());
}

void ReplicaFaults::hears(const TaskLife& life, const io::NetEvent& event) {
  const auto* received = std::get_if<io::Received>(&event);
  if (received == nullptr || !node_message_bounds().contains(received->frame.type)) return;
  const NodeMessage message = decode_message(received->frame).value();
  const auto* reply = std::get_if<StorageReply>(&message);
  if (reply == nullptr || reply->places.empty()) return;
  ++counts_["replies with places"];
  places_[life.process()] = reply->places;
  const int64_t now_ns = world_.clock.now_ns();
  if (cleanings_ > 0 || new_nodes_ > 0) hold_up(life);
  for (; cleanings_ > 0; --cleanings_, ++counts_["fault cleaning"])
    world_.scheduler.post(now_ns, [this] { clients_.remove(kFillerFile); });
  for (; new_nodes_ > 0; --new_nodes_, ++counts_["fault new node"])
    world_.scheduler.post(now_ns, [this] { cluster_.boot(cluster_.add()); });
  if (damages_ == 0 || damaged_.value_or(life.host()) != life.host()) return;
  --damages_;
  damaged_ = life.host();
  const ReplicaPlace place = random_.pick(reply->places);
  if (random_.coin()) return damage(place);
  const auto delay_ns = static_cast<int64_t>(random_.below(100 * kMillisecond));
  world_.scheduler.post(now_ns + delay_ns, [this, place] { damage(place); });
}

void ReplicaFaults::damage(const ReplicaPlace& place) {
  if (!world_.disk.exists(place.path)) return;
  ++counts_["fault damage"];
  const uint64_t offset = place.path_offset + random_.below(place.bytes);
  world_.disk.flip(place.path, offset, static_cast<uint32_t>(random_.below(8)));
}

// The task stands still with its places, so that they can become outdated before it has read its input.
void ReplicaFaults::hold_up(const TaskLife& life) {
  const int64_t until_ns = world_.clock.now_ns() + static_cast<int64_t>(random_.between(50, 3'000)) * kMillisecond;
  world_.scheduler.post(world_.clock.now_ns(),
                        [this, process = life.process(), until_ns] { world_.scheduler.pause(process, until_ns); });
}
}  // namespace rs::sim
