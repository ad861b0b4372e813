#include "operators/stored_form.h"

#include <string>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "operators/registry.h"

namespace rs {
namespace {
constexpr uint8_t kNamedStep = 255;  // Any other first byte of a step is a tag.
constexpr uint8_t kEmptySlot = 0, kTaggedSlot = 1, kNamedSlot = 2;
constexpr uint8_t kSlotTag = 8;  // The only stateful form with a tag, which a slot therefore leaves out.

class UnreadOperator final : public OperatorSpec {
 public:
  explicit UnreadOperator(Status why) : why_(std::move(why)) {}
  OperatorTraits traits() const override { return {}; }
  const Status& why() const { return why_; }

 private:
  const Status why_;
};

Status damaged_operator() { return make_error(ErrorId::kStateDamaged, "could not read the submitted job"); }

const Verb& stored_verb(const OperatorSpec& spec) {
  const auto* verb = dynamic_cast<const Verb*>(&spec);
  RS_CHECK(verb != nullptr, "only verbs leave their process");
  return *verb;
}

template <class Matches>
const VerbDecoder* find_decoder(Matches matches) {
  for (const OperatorDescriptor& folder : operator_descriptors())
    for (const VerbDecoder& decoder : folder.decoders)
      if (matches(decoder.form)) return &decoder;
  return nullptr;
}

// A verb with a tag is written as released versions wrote it, so that their nodes can run the job.
void write_verb(const Verb& verb, uint8_t tagged, uint8_t named, StructWriter& out) {
  const StoredForm form = verb.form();
  out(static_cast<char>(form.tag ? tagged : named));
  if (form.tag) return verb.write_options(out);
  std::string options;
  StructWriter inner(&options);
  verb.write_options(inner);
  out(std::string(form.name), uint32_t{form.version}, options);
}

uint8_t read_byte(StructReader& in) {
  char byte = 0;
  in(byte);
  return static_cast<uint8_t>(byte);
}

OperatorSpecPtr read_tagged(uint8_t tag, StructReader& in) {
  const VerbDecoder* decoder = find_decoder([&](const StoredForm& form) { return form.tag == tag; });
  if (decoder == nullptr) return std::make_shared<UnreadOperator>(damaged_operator());
  return decoder->read(in);
}

OperatorSpecPtr read_named(StructReader& in) {
  std::string name, options;
  uint32_t version = 0;
  in(name, version, options);
  const VerbDecoder* decoder =
      find_decoder([&](const StoredForm& form) { return form.name == name && form.version == version; });
  if (decoder == nullptr)
    return std::make_shared<UnreadOperator>(make_error(ErrorId::kJournalFormat,
                                                       "the job needs the verb `" + name + "` from a newer version",
                                                       {{"next", "run the same version on all nodes of the cluster"}}));
  ByteReader bytes(options);
  StructReader inner(&bytes);
  VerbPtr verb = decoder->read(inner);
  // Each verb has exactly one encoding.
  const bool is_whole = inner.ok() && bytes.done() && !decoder->form.tag && verb->form().version == version;
  const Status sound = is_whole ? verb->check() : damaged_operator();
  if (sound.ok()) return verb;
  return std::make_shared<UnreadOperator>(sound);
}

Status check_operator(const OperatorSpec& spec, bool stateful) {
  if (const auto* unread = dynamic_cast<const UnreadOperator*>(&spec)) return unread->why();
  return spec.traits().stateful == stateful ? Ok() : damaged_operator();
}
}  // namespace

void fields_of(OperatorSpecPtr& step, StructWriter& out) {
  const Verb& verb = stored_verb(*step);
  write_verb(verb, verb.form().tag.value_or(kNamedStep), kNamedStep, out);
}

void fields_of(OperatorSpecPtr& step, StructReader& in) {
  const uint8_t first = read_byte(in);
  step = first == kNamedStep ? read_named(in) : read_tagged(first, in);
}

void fields_of(StatefulSlot& slot, StructWriter& out) {
  if (!slot.spec) return out(static_cast<char>(kEmptySlot));
  const Verb& verb = stored_verb(*slot.spec);
  RS_CHECK(verb.form().tag.value_or(kSlotTag) == kSlotTag, "a slot holds a stateful verb");
  write_verb(verb, kTaggedSlot, kNamedSlot, out);
}

void fields_of(StatefulSlot& slot, StructReader& in) {
  switch (read_byte(in)) {
    case kEmptySlot:
      slot.spec = nullptr;
      break;
    case kTaggedSlot:
      slot.spec = read_tagged(kSlotTag, in);
      break;
    case kNamedSlot:
      slot.spec = read_named(in);
      break;
    default:
      slot.spec = std::make_shared<UnreadOperator>(damaged_operator());
  }
}

Status check_operators(const Graph& graph) {
  for (const TaskSpec& task : graph.tasks) {
    for (const uint32_t number : chain_numbers(task))
      for (const OperatorSpecPtr& step : chain_of(task, number))
        RS_RETURN_IF_ERROR(step ? check_operator(*step, false) : damaged_operator());
    if (task.fold) RS_RETURN_IF_ERROR(check_operator(*task.fold, true));
    for (const OutputSpec& output : task.outputs)
      if (output.combine) RS_RETURN_IF_ERROR(check_operator(*output.combine, true));
  }
  return Ok();
}
}  // namespace rs
