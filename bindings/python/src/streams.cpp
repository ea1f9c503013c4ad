#include "streams.hpp"

#include "stream.hpp"

#include <limits>

namespace binding
{
namespace
{

debros::Streams streams_in(const Connection &self, const std::string &ns)
{
    return self.node()->ns(ns).streams();
}

// Seconds, math.inf, or None.
std::optional<std::chrono::milliseconds> stream_time(const char *name, py::handle given)
{
    if (given.is_none()) {
        return std::nullopt;
    }
    double seconds = PyFloat_AsDouble(given.ptr());
    if (PyErr_Occurred() != nullptr) {
        throw py::error_already_set();
    }
    return time_from(name, seconds);
}

template <typename N> std::optional<N> stream_number(const char *name, py::handle given)
{
    try {
        return given.is_none() ? std::nullopt : std::optional<N>(given.cast<N>());
    } catch (const py::cast_error &) {
        throw debros::Error(DEBROS_EINVAL,
                            std::string(name) + " is " + std::string(py::repr(given)) +
                                ": use a whole number from 0 to " +
                                std::to_string(std::numeric_limits<N>::max()));
    }
}

std::vector<std::string> stream_texts(const py::list &given)
{
    std::vector<std::string> texts;
    for (py::handle text : given) {
        texts.push_back(bytes_from(text));
    }
    return texts;
}

// (payload, topic, id)
debros::StreamPost stream_post(py::handle given)
{
    auto post = given.cast<py::tuple>();
    return {bytes_from(post[0]), bytes_from(post[1]), bytes_from(post[2])};
}

py::object stream_statement(const std::string &stream, py::handle post)
{
    debros::Statement made = debros::append_statement(stream, stream_post(post));
    return py::make_tuple(made.sql, to_python(made.params));
}

py::object stream_append(Connection &self, const std::string &ns,
                         const std::string &stream, const py::list &given)
{
    std::vector<debros::StreamPost> posts;
    for (py::handle post : given) {
        posts.push_back(stream_post(post));
    }
    return self.run(streams_in(self, ns).append_many(stream, std::move(posts)));
}

py::object stream_read(const std::shared_ptr<Connection> &self, const std::string &ns,
                       const std::string &stream, const std::string &after, bool follow)
{
    auto make = [self, follow](debros::Result<debros::StreamReader> &&begun) {
        debros::StreamReader reader = std::move(begun).value();
        py::object feed = pulled_feed(self, reader.release(), follow);
        return py::object(py::make_tuple(feed, reader.start()));
    };
    return self->run(streams_in(*self, ns).read(stream, {after, follow}), make);
}

py::object stream_take(Connection &self, const std::string &ns, const std::string &stream,
                       const std::string &consumer, py::handle count, py::handle wait)
{
    std::uint32_t most = stream_number<std::uint32_t>("count", count).value_or(1);
    auto time = stream_time("wait", wait).value_or(debros::StreamSettings::forever);
    std::shared_ptr<void> counted = time.count() > 0 ? self.count_wait() : nullptr;
    return self.run(streams_in(self, ns).take(stream, consumer, most, time),
                    [counted](debros::Result<debros::Taken> &&taken) -> py::object {
                        return to_python(std::move(taken).value());
                    });
}

py::object stream_ack(Connection &self, const std::string &ns, const py::list &receipts)
{
    return self.run(streams_in(self, ns).ack_many(stream_texts(receipts)));
}

py::object stream_retry(Connection &self, const std::string &ns, const py::list &receipts,
                        py::handle delay)
{
    auto time = stream_time("delay", delay).value_or(std::chrono::milliseconds{0});
    return self.run(streams_in(self, ns).retry_many(stream_texts(receipts), time));
}

py::object stream_create(Connection &self, const std::string &ns,
                         const std::string &stream, py::handle keep, py::handle most)
{
    return self.run(streams_in(self, ns).create(
        stream,
        {stream_time("keep", keep), stream_number<std::uint64_t>("max_messages", most)}));
}

py::object stream_drop(Connection &self, const std::string &ns, const std::string &stream)
{
    return self.run(streams_in(self, ns).drop(stream));
}

py::object consumer_create(Connection &self, const std::string &ns,
                           const std::string &stream, const std::string &consumer,
                           const py::tuple &given)
{
    debros::ConsumerSettings settings{
        given[0].cast<bool>(), stream_time("ack_wait", given[1]),
        stream_number<std::uint32_t>("attempts", given[2]),
        stream_number<std::uint32_t>("max_pending", given[3])};
    return self.run(streams_in(self, ns).create_consumer(stream, consumer, settings));
}

py::object consumer_drop(Connection &self, const std::string &ns,
                         const std::string &stream, const std::string &consumer)
{
    return self.run(streams_in(self, ns).drop_consumer(stream, consumer));
}

py::object stream_capture(Connection &self, const std::string &ns,
                          const std::string &stream, const py::list &tables, bool is_on)
{
    debros::Streams streams = streams_in(self, ns);
    return self.run(is_on ? streams.capture(stream, stream_texts(tables))
                          : streams.drop_capture(stream, stream_texts(tables)));
}

py::object stream_trim(Connection &self, const std::string &ns, const std::string &stream,
                       py::handle keep)
{
    return self.run(streams_in(self, ns).trim(stream, stream_time("keep", keep)));
}

py::object stream_list(Connection &self, const std::string &ns)
{
    return self.run(streams_in(self, ns).list());
}

py::object stream_show(Connection &self, const std::string &ns, const std::string &stream)
{
    return self.run(streams_in(self, ns).show(stream));
}

} // namespace

void bind_streams(py::module_ &m, py::class_<Connection, std::shared_ptr<Connection>> &c)
{
    m.attr("ACK_SQL") = DEBROS_STREAM_ACK_SQL;
    m.def("stream_statement", &stream_statement);
    c.def("stream_append", &stream_append);
    c.def("stream_read", &stream_read);
    c.def("stream_take", &stream_take);
    c.def("stream_ack", &stream_ack);
    c.def("stream_retry", &stream_retry);
    c.def("stream_create", &stream_create);
    c.def("stream_drop", &stream_drop);
    c.def("consumer_create", &consumer_create);
    c.def("consumer_drop", &consumer_drop);
    c.def("stream_capture", &stream_capture);
    c.def("stream_trim", &stream_trim);
    c.def("stream_list", &stream_list);
    c.def("stream_show", &stream_show);
}

} // namespace binding
