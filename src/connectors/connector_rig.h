// For tests: a TaskRig whose task opens the registered connectors.
#pragma once
#include "connectors/job_connectors.h"
#include "engine/task/task_rig.h"

namespace rs {
class ConnectorRig : public TaskRig {
 protected:
  ConnectorRig() { connectors_ = &local_; }

 private:
  JobConnectors local_{&graph_};
};
}  // namespace rs
