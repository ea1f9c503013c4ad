#!/usr/bin/env python3
"""Roles and the life of a namespace, with a node for asyncio and blocking clients."""
import tempfile
import time
import unittest

import debros


class Roles(unittest.IsolatedAsyncioTestCase):

    async def asyncSetUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.key = f'{self.folder}/app.key'
        self.node = await self.enterAsyncContext(
            debros.Node(self.folder, create=True, listen=['/ip4/127.0.0.1/tcp/0']))
        await self.node.create_namespace('shop')
        await self.node.namespace('shop').kv.put('a', 'b')

    async def test_grant_and_revoke(self):
        peer = debros.new_identity(self.key)
        self.assertRaises(debros.ExistsError, debros.new_identity, self.key)
        await self.node.grant('shop', 'reader', peer, note='café 1')
        with debros.connect(self.node.addresses, identity=self.key) as app:
            [grant] = app.whoami()
            self.assertEqual(grant._replace(since=0),
                             ('shop', peer, 'reader', 0, self.node.peer_id, 'café 1'))
            self.assertAlmostEqual(grant.since, time.time(), delta=600)
            self.assertEqual(app.namespace('shop').kv.get('a'), b'b')
            with self.assertRaises(debros.AccessError) as refusal:
                app.namespace('shop').kv.put('a', 'c')
            self.assertEqual(refusal.exception.reason, debros.Reason.MISSING_ROLE)
        await self.node.revoke('shop', peer)
        self.assertEqual((await self.node.show_namespace('shop')).grants, [])

    async def test_http_token(self):
        token = await self.node.http_token('shop', 'writer', note='web', ttl=600)
        [grant] = await self.node.grants(debros.http_token_peer(token))
        self.assertEqual((grant.roles, grant.note, grant.expires - grant.since),
                         ('writer', 'web', 600))
        self.assertRaises(debros.InvalidError, debros.http_token_peer, token[:-1])
        await self.node.revoke('shop', token)
        self.assertEqual((await self.node.show_namespace('shop')).grants, [])

    async def test_access_code(self):
        code = await self.node.access_code('shop', 'writer', ttl=600)
        self.assertRaises(debros.InvalidError, debros.connect(code).open)
        with debros.connect(code, identity=self.key) as app:
            self.assertEqual(app.namespace('shop').fetch_value('SELECT debros_caller()'),
                             debros.identity(self.key))
            with app.namespace('shop').begin() as tx:
                self.assertRaisesRegex(debros.AccessError, 'admin',
                                       tx.execute, 'CREATE TEMP TABLE t(a)')
        with self.assertRaises(debros.AccessError) as refusal:
            debros.connect(code, identity=self.key + '2').open()
        self.assertNotIn(code, str(refusal.exception))

    async def test_lists(self):
        peer = debros.new_identity(self.key)
        await self.node.grant('shop', 'reader', peer, ttl=90 * 86400)
        [grant] = await self.node.grants(peer)
        self.assertEqual(grant.expires - grant.since, 90 * 86400)
        for ttl in (0, -1, 1e12):
            with self.assertRaises(debros.InvalidError):
                await self.node.grant('shop', 'reader', peer, ttl=ttl)
        await self.node.access_code('shop', 'writer', uses=3)
        await self.node.invite()
        with debros.connect(self.node.addresses, identity=f'{self.folder}/operator.key') as db:
            [code], [token] = db.access_codes(), db.invites()
            self.assertEqual((code.namespace, code.roles, code.by, code.uses),
                             ('shop', 'writer', self.node.peer_id, 3))
            db.revoke('shop', code.id)
            db.cancel_invite(token.id)
            self.assertEqual(db.access_codes('shop') + db.invites(), [])
            with self.assertRaises(debros.StateError) as refusal:
                db.revoke('*', db.whoami()[0].peer)
            self.assertEqual(refusal.exception.reason, debros.Reason.LAST_ADMIN)
            db.drop_namespace('shop')
            [dropped] = db.dropped_namespaces()
            self.assertEqual((dropped.name, dropped.expires - dropped.dropped), ('shop', 604800))
            db.create_namespace('apart', group='new')
            self.assertEqual(db.show_namespace('apart').group, 1)
            self.assertEqual(db.groups()[1], (1, 'open', self.node.peer_id, 1,
                                              [(1, self.node.peer_id, 'wanted', 'leader')]))
            status, [member] = db.status(), db.members()
            [replica] = status.replicas
            self.assertEqual((status.groups, member.replicas, member.leads), (1, 1, 1))
            self.assertEqual([o.group for o in db.stop_obstacles(member.id)], [0, 1])
            self.assertRaises(debros.NotFoundError, db.remove_member, member.id, force=True)
            self.assertRaises(debros.NotFoundError, db.cancel_removal, member.id)
            self.assertRaisesRegex(debros.Error, 'has a namespace', db.end_group, 1)
            self.assertEqual(replica[:3], (1, 'leader', self.node.peer_id))
            self.assertTrue(0 < replica.applied_index <= replica.commit_index)
            self.assertEqual((len(status), len(member)), (26, 6))
            with self.assertRaises(debros.NotFoundError):
                db.create_namespace('nowhere', group=2)
            db.create_namespace('spread', partitions=4)
            self.assertEqual(db.show_namespace('spread').partition_groups, (1, 1, 1, 1))
            db.copy_namespace('spread', 'spread2')
            self.assertEqual(db.show_namespace('spread2').partition_groups, (1, 1, 1, 1))
            self.assertEqual(db.move_namespaces('spread~00', 'spread~03', timeout=120), 2)
            self.assertEqual(db.show_namespace('spread').partition_groups, (2, 1, 1, 2))
            with self.assertRaises(debros.StateError):
                db.cancel_move('spread2')
            self.assertEqual(db.show_namespace('spread2').moves_to, 0)
            self.assertFalse(db.show_namespace('*').auto_groups)
            db.set_namespace('*', auto_groups=True)
            self.assertTrue(db.show_namespace('*').auto_groups)
            for zone in 'west', '':
                db.set_namespace('*', leader_zone=zone)
                self.assertEqual(db.show_namespace('*').leader_zone, zone)

    async def test_requests_are_listed_and_canceled(self):
        async with debros.Node(f'{self.folder}/other', create=True, slow_request=0.001,
                               listen=['/ip4/127.0.0.1/tcp/0']) as node:
            tx = node.begin()
            await tx.open()
            await tx.execute('WITH n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n '
                             'LIMIT 300000) SELECT count(*) FROM n')
            listed = await node.requests()
            [open_one] = listed
            self.assertEqual((open_one.caller, open_one.kind, open_one.state, listed.more),
                             (node.peer_id, 'transaction', 'idle', 0))
            [slow] = await node.slow_requests('default')
            self.assertEqual((slow.sql, slow.rows, slow.error), (open_one.sql, 1, ''))
            self.assertIn('LIMIT ?', slow.sql)
            await node.cancel_request(open_one.id)
            with self.assertRaises(debros.CanceledError):
                await tx.execute('SELECT 1')
            await tx.rollback()

    async def test_life_of_a_namespace(self):
        await self.node.set_namespace('shop', max_size=1 << 33, backup=3600, read_only=True)
        self.assertEqual((await self.node.show_namespace('shop'))[1:6],
                         (0, 1, 1 << 33, 3600, True))
        await self.node.copy_namespace('shop', 'copy')
        with debros.connect(self.node.addresses, identity=f'{self.folder}/operator.key') as db:
            self.assertRaises(debros.ExistsError, db.copy_namespace, 'shop', 'default')
            self.assertRaises(debros.InvalidError, db.drop_namespace, 'copy\0more')
            self.assertRaises(debros.InvalidError, db.set_namespace, 'copy', max_size=-1)
            db.drop_namespace('copy')
            self.assertGreater(db.show_namespace('copy').dropped, 0)
            db.undrop_namespace('copy')
            self.assertEqual(db.namespace('copy').kv.get('a'), b'b')
            db.drop_namespace('copy', now=True)
            self.assertRaises(debros.NotFoundError, db.undrop_namespace, 'copy')


if __name__ == '__main__':
    unittest.main()
