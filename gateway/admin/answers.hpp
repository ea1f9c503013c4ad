// Writes the results of debros.h as JSON, with the names of their fields. Each function
// writes the members of an object that its caller has begun.
#pragma once
#include "gateway/http/json_writer.hpp"

#include <debros.h>

namespace gateway::admin
{

void write_status(JsonWriter &json, const debros_net &req);
void write_health(JsonWriter &json, const debros_net &req);
void write_members(JsonWriter &json, const debros_cluster &req);
void write_survey(JsonWriter &json, const debros_cluster &req);
void write_groups(JsonWriter &json, const debros_ns &req);
void write_namespaces(JsonWriter &json, const debros_net &req);
void write_namespace(JsonWriter &json, const debros_ns &req);
void write_schema(JsonWriter &json, const debros_sql &req);
void write_topics(JsonWriter &json, const debros_pubsub &req);
void write_streams(JsonWriter &json, const debros_stream_setup &req);
void write_stream(JsonWriter &json, const debros_stream_setup &req);
void write_grants(JsonWriter &json, const debros_ns &req);
void write_token(JsonWriter &json, const debros_ns &req);
void write_requests(JsonWriter &json, const debros_requests &req);

} // namespace gateway::admin
