#!/usr/bin/env python3
"""Seals, with a node for asyncio and a blocking client that has another identity."""
import tempfile
import unittest
import warnings

import debros


class Seals(unittest.IsolatedAsyncioTestCase):

    async def asyncSetUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        self.node = await self.enterAsyncContext(
            debros.Node(folder, create=True, listen=['/ip4/127.0.0.1/tcp/0']))
        self.client = self.enterContext(
            debros.connect(self.node.addresses, identity=f'{folder}/operator.key'))
        self.cards = self.node.sealed('cards')
        self.theirs = self.client.sealed((await self.cards.create(self.client.peer_id)).name)

    async def test_keys_and_parameters(self):
        async with self.cards.kv.lock('turn'), self.cards.kv.transaction() as changes:
            changes.put('card/7', 'my secret')
        self.assertNotIn(b'my secret', self.client.kv.get('card/7'))
        self.assertEqual([e.value for e in self.theirs.kv.list('card/')], [b'my secret'])
        self.assertIsNone(self.theirs.kv.get('card/8'))
        blob = await self.cards.fetch_value('SELECT ?', (await self.cards.seal('1', place='a'),))
        self.assertEqual(self.theirs.open(blob, place='a'), b'1')
        self.assertRaises(debros.AuthenticationError, self.theirs.open, blob, place='b')
        self.assertRaises(debros.NotFoundError, self.client.sealed('cards').kv.get, 'card/7')
        self.assertRaises(debros.InvalidError, self.client.sealed('').kv.put, 'a', 'b')
        self.assertRaises(TypeError, self.client.sealed(None).kv.put, 'a', 'b')

    async def test_an_append_in_a_transaction_warns_that_it_is_not_sealed(self) -> None:
        self.client.streams.create('paid')
        for plain, blocking, with_asyncio in ((True, self.client, self.node),
                                              (False, self.theirs, self.cards)):
            with warnings.catch_warnings(record=True) as seen:
                warnings.simplefilter('default')
                for _ in range(2):
                    blocking.transaction(lambda tx: tx.append('paid', 'plain'))
                    with blocking.begin() as tx:
                        tx.append('paid', 'plain')
                    with blocking.transaction() as block:
                        block.append('paid', 'plain')
                    await with_asyncio.transaction(lambda tx: tx.append('paid', 'plain'))
                    async with with_asyncio.transaction() as block:
                        block.append('paid', 'plain')
            places = [one.filename for one in seen if 'not encrypted' in str(one.message)]
            self.assertEqual(places, [] if plain else [__file__] * 5)
        self.assertEqual([m.payload for m in self.client.streams.read('paid')], [b'plain'] * 20)

    async def test_feeds_report_a_refusal_and_continue(self):
        async with self.cards.subscribe('a') as messages, self.cards.kv.watch() as changes:
            for key, sender in enumerate((self.client, self.client, self.theirs)):
                sender.publish('a', str(key))
                sender.kv.put(str(key), 'value')
            for take in messages.event, changes.__anext__, changes.__anext__:
                with self.assertRaisesRegex(debros.AuthenticationError, 'not sealed'):
                    await take()
            self.assertEqual(((await anext(messages)).payload, messages.refused), (b'2', 2))
            self.assertEqual((await anext(changes))[:2], (b'2', b'value'))

    async def test_a_backup_of_partitions_has_the_keys_of_its_values(self):
        file = self.enterContext(tempfile.TemporaryDirectory()) + '/split.db'
        self.client.create_namespace('split', partitions=2, group=0)
        self.client.create_namespace('back')
        seal = self.client.namespace('split').sealed('own')
        seal.create()

        def rotate(*_):
            if seal.kv.get('k') is None:
                seal.rotate()
                seal.kv.put('k', 'v')
        self.client.namespace('split').backup(file, progress=rotate)
        self.client.namespace('back').restore(file)
        self.assertEqual(self.client.namespace('back').sealed('own').kv.get('k'), b'v')

    async def test_a_backup_of_partitions_has_a_first_seal_that_came_meanwhile(self):
        file = self.enterContext(tempfile.TemporaryDirectory()) + '/young.db'
        self.client.create_namespace('young', partitions=2, group=0)
        self.client.create_namespace('again')
        young = self.client.namespace('young')

        def create(*_):
            if young.kv.get('k') is None:
                young.sealed('own').create()
                young.sealed('own').kv.put('k', 'v')
        young.backup(file, progress=create)
        self.client.namespace('again').restore(file)
        self.assertEqual(self.client.namespace('again').sealed('own').kv.get('k'), b'v')

    async def test_readers_change(self):
        both = [self.node.peer_id, self.client.peer_id]
        self.assertEqual((await self.cards.remove(both[1])).readers, both[:1])
        self.assertRaises(debros.AccessError, self.theirs.kv.put, 'a', 'b')
        await self.cards.add(both[1], owner=True)
        self.assertEqual(self.theirs.show(), (f'{both[0]}/cards', 2, both, both))

    async def test_list_and_rotate(self):
        info = await self.cards.rotate()
        self.assertEqual((info.epoch, len(info.readers)), (2, 2))
        self.assertEqual((self.client.seals(), await self.node.seals()), ([info], [info]))
        self.assertRaises(debros.AccessError, self.theirs.rotate)


if __name__ == '__main__':
    unittest.main()
