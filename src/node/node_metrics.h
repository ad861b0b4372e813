// The numbers of a node for /metrics.
#pragma once
#include "api/file_service.h"
#include "api/metric_sheet.h"
#include "io/network_metrics.h"
#include "membership/event.h"
#include "membership/view.h"

namespace rs {
void measure_membership(const membership::MemberView& view, const membership::Metrics& metrics, MetricSheet* sheet);
void measure_files(const FilesHealth& health, MetricSheet* sheet);
void measure_network(const io::NetworkMetrics& metrics, MetricSheet* sheet);
}  // namespace rs
