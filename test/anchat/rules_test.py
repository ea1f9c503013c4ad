"""A user with another program than Anchat must follow the same rules."""
import unittest

import debros
from anchat import wallet
from anchat.chat import Chat
from nacl.signing import SigningKey
from terminal import ChatCase

NEXT = "(SELECT max(number) + 1 FROM message WHERE room = 'lobby')"
REFUSED = f"""
INSERT INTO message(room, number, author, body) VALUES ('lobby', {NEXT}, 'ANN', x'00')
INSERT INTO message(room, number, time, body) VALUES ('lobby', {NEXT}, 0, x'00')
INSERT INTO message(room, number, body) VALUES ('lobby', {NEXT}, 7)
INSERT INTO message(room, number, body) VALUES ('lobby', 99, x'00')
INSERT INTO message(room, number, body) VALUES ('ANN/ops', 1, x'00')
REPLACE INTO message(room, number, body) VALUES ('lobby', 1, x'00')
UPDATE message SET body = x'00'
DELETE FROM message
REPLACE INTO user(name) VALUES ('Ann')
REPLACE INTO user(peer, name) VALUES (NULL, 'ann')
REPLACE INTO user(name) VALUES ('ann' || char(0))
REPLACE INTO user(peer, name) VALUES ('ANN', 'other')
UPDATE OR REPLACE user SET name = 'ann' WHERE name = 'ben'
UPDATE OR REPLACE user SET peer = 'ANN' WHERE name = 'ben'
UPDATE user SET name = 'other' WHERE name = 'ann'
DELETE FROM user WHERE name = 'ann'
INSERT INTO room VALUES ('ANN/fake')
UPDATE room SET id = 'other' WHERE id = 'lobby'
DELETE FROM room
INSERT INTO guest VALUES (debros_caller(), 'ANN/ops')
UPDATE guest SET peer = debros_caller() WHERE room = 'ANN/ops'
DELETE FROM guest
REPLACE INTO debros_seals VALUES ('ANN', 'ops', debros_caller(), x'00')
UPDATE debros_seals SET owners = debros_caller()
UPDATE OR REPLACE debros_seals SET creator = 'ANN' WHERE creator = debros_caller()
DELETE FROM debros_seals
""".strip().splitlines()


class Rules(ChatCase, unittest.IsolatedAsyncioTestCase):

    async def user(self, name):
        done = self.anchat(name, self.code, "--name", name)
        self.assertEqual(done.returncode, 0, done.stderr)
        return Chat(await self.enterAsyncContext(
            debros.connect(self.cluster.dir(1), identity=f"{self.folder}/{name}/identity.key")))

    async def test_nobody_writes_for_another_user(self):
        ann, ben = await self.user("ann"), await self.user("ben")
        await ann.say("lobby", "hello")
        await ann.create_private("ops")
        await ben.create_private("ops")
        for sql in REFUSED:
            with self.subTest(sql):
                with self.assertRaises(debros.SqlError) as caught:
                    await ben.db.execute(sql.replace("ANN", ann.me))
                self.assertEqual(caught.exception.sqlite_errorcode & 255, 19)  # a constraint
        with self.assertRaises(debros.AccessError):
            await ben.db.execute("DROP TRIGGER message_insert")

    async def test_copied_messages_and_claims_do_not_count(self):
        cat, dan = await self.user("cat"), await self.user("dan")
        room = await cat.create_private("ops", dan.me)
        await cat.say(room, "yes")
        await cat.db.execute("INSERT INTO message(room, number, body)"
                             " SELECT room, 2, body FROM message WHERE room = ?", (room,))
        await dan.refresh()
        self.assertEqual([line.text for line in await dan.read(room, 0)], ["yes", None])

        key = SigningKey(bytes(32))
        for user, name, signed_for, since, holder in (
                (cat, "cat", cat, 2, cat), (dan, "dan", cat, 3, cat),
                (dan, "dan", dan, 1, cat), (dan, "dan", dan, 3, dan)):
            signature = key.sign(wallet.claim(signed_for.me, name, since).encode()).signature
            await user.register(name, wallet.Proof(bytes(key.verify_key), since, signature))
            await cat.refresh()
            self.assertEqual(list(cat.wallets), [holder.me])


if __name__ == "__main__":
    unittest.main()
