"""Roles and requests that end while a command runs, access codes, and the log of both."""
import subprocess
import time

from harness import DEBROS, Process, environment, run
from nodes import PATIENCE, eventually, main
from tenants import TenantsCase, User

ENDLESS = "WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n"
LARGE = ("WITH RECURSIVE n(i) AS (VALUES (1) UNION ALL SELECT i + 1 FROM n) "
           "SELECT i, printf('%1000s', '') AS text FROM n LIMIT 300000")


class Revoke(TenantsCase):

    def feeds(self, user, ns):
        self.operator.ok("kv put k before -n", ns)
        watch = self.start(user, f"kv watch --list -n {ns}")
        subscription = self.start(user, f"pubsub subscribe a -n {ns}")
        eventually(lambda: watch.stdout and subscription.stderr)
        return watch, subscription

    def ends(self, command, code, words):
        command.process.wait(PATIENCE)
        command.kill()
        self.assertEqual(command.process.returncode, code, command.stderr)
        self.assertRegex(command.stderr[-1], words)

    def test_feeds_end_with_their_role(self):
        other = self.namespace()
        user = self.tenant("reader", self.ns, other)
        first, second = self.feeds(user, self.ns), self.feeds(user, other)
        self.operator.ok("ns revoke", self.ns, user.peer)
        self.operator.ok("kv put k after -n", self.ns)
        for feed in first:
            self.ends(feed, 3, "needs the role reader")
            self.assertNotIn("after", "".join(feed.stdout))

        def others_continue():
            self.operator.ok("kv put k after -n", other)
            self.operator.ok("pubsub publish a after -n", other)
            return all("after" in "".join(feed.stdout) for feed in second)
        eventually(others_continue)
        self.operator.ok("ns revoke", other, user.peer)
        for feed in second:
            self.ends(feed, 3, "key")

    def test_feeds_end_when_their_grant_expires(self):
        user = self.tenant("reader", self.ns, "default")
        feeds = self.feeds(user, self.ns)
        self.operator.ok("ns grant --ttl 1h default reader", user.peer)
        self.operator.ok("ns grant --ttl 1s", self.ns, "reader", user.peer)
        for feed in feeds:
            self.ends(feed, 3, "needs the role reader")
        self.fails(user.run("query 'SELECT 1' --level none -n", self.ns), 3)
        [grant] = user.json("identity whoami")
        self.assertGreater(grant["expires"], grant["since"])

    def test_a_streamed_result_ends(self):
        user = self.tenant("reader", self.ns, "default")
        with subprocess.Popen([DEBROS, *user.words(f"query -o csv -n {self.ns}"), LARGE],
                              stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                              env=environment()) as query:
            self.assertEqual(query.stdout.read(6), b"i,text")
            self.operator.ok("ns revoke", self.ns, user.peer)
            error = query.communicate(timeout=PATIENCE)[1]
        self.assertEqual(query.returncode, 3, error)
        self.assertIn(b"needs the role reader", error)

    def test_a_lock_is_lost(self):
        user = self.tenant("writer")
        holder = self.start(
            user, f"kv lock turn -n {self.ns} --ttl 2s -- sh -c 'echo held; exec sleep 200'")
        eventually(lambda: holder.stdout)
        self.operator.ok("ns revoke", self.ns, user.peer)
        self.ends(holder, 5, "the lock was lost")
        self.operator.ok(f"kv lock turn -n {self.ns} -- true")

    def test_each_member_logs_each_change(self):
        def logged(text):
            return all(text in self.cluster.said(n) for n in self.cluster.numbers())
        peer, by = self.tenant("writer").peer, self.operator.json("identity whoami")[0]["peer_id"]
        eventually(logged, f"granted writer in '{self.ns}' to {peer}, by {by}")
        self.operator.ok("ns revoke", self.ns, peer)
        eventually(logged, f"revoked writer in '{self.ns}' from {peer}")
        self.operator.ok("ns drop --yes", self.ns)
        eventually(logged, f"dropped the namespace '{self.ns}'")

    def running(self, user: User) -> list[dict[str, str]]:
        return [r for r in user.json("requests -n", self.ns) if r["state"] == "running"]

    def cancel(self, user: User, process: Process) -> dict[str, str]:
        """Cancels what `process` runs, and returns its line of the list."""
        [request] = eventually(self.running, user)
        user.ok("requests cancel", request["id"])
        process.process.wait(PATIENCE)
        process.kill()
        self.assertNotEqual(process.process.returncode, 0)
        self.assertIn("canceled by 12D3", str(process.stderr))
        return request

    def logs(self) -> str:
        return "".join(self.cluster.said(n) for n in self.cluster.numbers())

    def test_an_endless_write_and_read_are_canceled(self) -> None:
        self.operator.ok("query 'CREATE TABLE t(a)' -n", self.ns)
        user = self.tenant("writer")
        sql = f"INSERT INTO t {ENDLESS} WHERE NOT 'secret'"
        write = self.start(user, f'query -t 2m -n {self.ns} "{sql}"')
        request = self.cancel(self.operator, write)
        self.assertEqual((request["caller"], request["kind"]), (user.peer, "write"))
        self.assertTrue(request["sql"].endswith("FROM n WHERE NOT ?"), request)
        self.fails(user.run("requests cancel", request["id"]), 4, "there is no request")
        read = self.start(user, f"query -t 2m --level none -n {self.ns} '{ENDLESS}'")
        self.assertEqual(self.cancel(user, read)["kind"], "read")
        self.assertEqual(self.operator.json("query 'SELECT * FROM t' -n", self.ns), [])
        self.assertIn("status", user.ok("requests slow -o csv"))
        self.fails(user.run("requests cancel 7"), 2, "not the id of a request")
        self.fails(user.run("requests stop"), 2, "use list, slow or cancel")

    def test_the_log_names_the_key_that_changes_rights(self) -> None:
        admin = self.tenant("admin")
        code = admin.ok("ns code", self.ns, "reader", "--uses", "2")
        [listed] = admin.json("ns codes", self.ns)
        guest = User(code, self.path()).json("identity whoami")[0]["peer_id"]
        admin.ok("ns revoke", self.ns, code)
        admin.ok("ns revoke", self.ns, guest)
        admin.ok("ns set", self.ns, "read_only=true")
        self.fails(admin.run("pubsub publish -n default a secret"), 3, "needs the role")
        admin.ok("ns drop --yes", self.ns)
        before = self.operator.json("invite --list")
        token = self.operator.ok("invite")
        [invite] = [i for i in self.operator.json("invite --list") if i not in before]
        self.operator.ok("invite --cancel", token)
        for line in [
            f"created the namespace '{self.ns}', by {invite['by']}",
            f"made the access code {listed['id']} for reader in '{self.ns}', by {admin.peer}",
            f"used the access code {listed['id']} for reader in '{self.ns}', by {guest}",
            f"canceled the access code {listed['id']} of '{self.ns}', by {admin.peer}",
            f"revoked the roles in '{self.ns}' from {guest}, by {admin.peer}",
            f"set read_only=1 in '{self.ns}', by {admin.peer}",
            f"refused: a pub/sub request of {admin.peer}",
            f"dropped the namespace '{self.ns}', by {admin.peer}",
            f"made the invite {invite['id']}, by {invite['by']}",
            f"canceled the invite {invite['id']}, by {invite['by']}",
            "and added the admin key 12D3",
        ]:
            eventually(lambda text: text in self.logs(), line)
        for secret in [code[-20:], token[-20:]]:
            self.assertNotIn(secret, self.logs())

    def refuses(self, code):
        done = User(code, self.path()).run("identity whoami")
        self.fails(done, 3, "used up or expired")
        self.assertNotIn(code, done.stderr)

    def test_a_code_counts_keys(self):
        code = self.operator.ok(f"ns code {self.ns} writer --uses 2 --ttl 365d")
        self.fails(run("status", "--node", code), 2, "--identity")
        self.fails(User(code[:30], self.path()).run("status"), 2, "damaged")
        self.fails(run("join", code, "--data-dir", self.path()), 3, "needs a join token")
        first, second = User(code, self.path()), User(code, self.path())
        for user in first, first, second, first:
            user.ok("kv add visits 1 -n", self.ns)
        self.refuses(code)
        done = run("kv", "get", "visits", "--raw", "-n", self.ns, DEBROS_NODE=code,
                   DEBROS_IDENTITY=second.key)
        self.assertEqual(done.stdout, "4")

    def test_the_maker_of_a_code_is_found_if_the_key_had_a_grant(self):
        maker, user = self.tenant("admin"), self.tenant("reader")
        code = maker.ok(f"ns code {self.ns} writer")
        User(code, user.key).ok("kv put a b -n", self.ns)
        self.operator.ok("ns revoke", self.ns, maker.peer)
        [grant] = self.operator.json("ns grants", maker.peer)
        self.assertEqual(grant["peer_id"], user.peer)
        self.assertEqual(grant["note"], f"(and a code of {maker.peer})")

    def test_a_code_ends(self):
        admin = self.tenant("admin")
        late = self.operator.ok(f"ns code {self.ns} reader --ttl 1s")
        canceled, orphan = (admin.ok(f"ns code {self.ns} reader") for _ in range(2))
        admin.ok("ns revoke", self.ns, canceled)
        self.refuses(canceled)
        admin.ok("ns revoke", self.ns, admin.peer)
        self.refuses(orphan)
        time.sleep(1)
        self.refuses(late)

    def test_a_code_does_not_bring_a_role_back_and_is_canceled_by_its_id(self):
        code = self.operator.ok(f"ns code {self.ns} writer --uses 5")
        user = User(code, self.path())
        peer = user.json("identity whoami")[0]["peer_id"]
        self.operator.ok("ns grant", self.ns, "reader", peer)
        eventually(lambda: user.run("kv put a b -n", self.ns).returncode == 3)
        self.assertEqual(user.json("identity whoami")[0]["roles"], "reader")
        self.operator.ok("ns revoke", self.ns, peer)
        eventually(lambda: "has lost a role" in user.run("status").stderr)
        [listed] = self.operator.json("ns codes", self.ns)
        self.assertEqual((listed["roles"], listed["uses"]), ("writer", 4))
        self.fails(self.operator.run("ns revoke default", listed["id"]), 4, "no such access code")
        self.operator.ok("ns revoke", self.ns, listed["id"])
        self.refuses(code)

    def test_a_join_token_is_canceled_by_its_id_or_its_text(self):
        tokens = [self.operator.ok("invite") for _ in range(2)]
        first = self.operator.json("invite --list")[0]["id"]
        self.operator.ok("invite --cancel", first, "--cancel", tokens[1])
        self.assertEqual(self.operator.json("invite --list"), [])
        self.fails(self.operator.run("invite --cancel", first), 4, "no such join token")
        self.fails(self.operator.run("invite --cancel", ""), 2, "invite list")

    def test_a_command_of_several_writes_tells_what_it_did_before_its_error(self):
        run_ = self.operator.run
        self.fails(run_("invite cancel", self.operator.ok("invite"), ""), 2,
                   "canceled 1 join token before this error")
        self.fails(run_("pubsub publish t --lines", stdin="a\n" + "b" * (2 << 20)), 7,
                   "published 1 line before this error")
        self.fails(run_("ns set", self.ns, "read_only=true", "max_size=1GiB", "max_time=1ms"), 2,
                   "changed read_only, max_size before this error")
        self.assertNotIn("before", run_("ns set", self.ns, "max_time=1ms").stderr)

    def test_list_and_cancel_are_commands_too(self):
        before = self.operator.json("invite --list")
        tokens = [self.operator.ok("-t 2m invite") for _ in range(2)]
        listed = self.operator.json("invite --list")
        self.assertEqual(len(listed), len(before) + 2)
        for words in ("invite list", "-t 2m invite list", "invite -t 2m list"):
            self.assertEqual(self.operator.json(words), listed)
        self.assertEqual(self.operator.json("invite cancel", *tokens), {"canceled": 2})
        self.assertEqual(self.operator.json("invite list"), before)
        self.fails(self.operator.run("invite cancel", tokens[0]), 4, "no such join token")
        self.fails(run("join", tokens[0], "--data-dir", self.path()), 3)

    def test_a_dropped_namespace_is_listed_apart(self):
        self.operator.ok("ns drop --yes", self.ns)
        done = self.operator.run("ns list")
        self.assertNotIn(self.ns, done.stdout)
        self.assertIn(f"{self.ns} is dropped", done.stderr)
        self.assertIn(self.ns, [row["name"] for row in self.operator.json("ns list --dropped")])


if __name__ == "__main__":
    main()
