// The metrics of retained MQTT messages. Each node reports its own replicas of the stores.
#include "broker/protocols/prometheus/families.h"

namespace warren::prometheus {

namespace {

void label_retained(Text& text, const RetainedReading& store) {
  text.label("vhost", store.vhost);
}

}  // namespace

void add_retained_families(Page& page, const Readings& readings) {
  if (!page.begin_totals()) return;
  page.add_objects(
      readings.retained, label_retained,
      {{{"warren_mqtt_retained_messages", Type::gauge,
         "Retained MQTT messages in this node's replicas"},
        number<&RetainedReading::messages>},
       {{"warren_mqtt_retained_payload_bytes", Type::gauge, "Size of the retained payloads"},
        number<&RetainedReading::payload_bytes>},
       {{"warren_mqtt_retained_memory_bytes", Type::gauge,
         "Estimated memory of the index of retained messages"},
        number<&RetainedReading::memory_bytes>},
       {{"warren_mqtt_retained_refused_total", Type::counter,
         "Messages that were not retained because of max-retained-messages"},
        number<&RetainedReading::refused>}});
}

}  // namespace warren::prometheus
