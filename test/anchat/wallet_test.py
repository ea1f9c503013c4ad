"""Signatures of wallets, against the vectors that wallet_vectors.js makes with OpenSSL."""
import contextlib
import io
import json
import pathlib
import sys
import tempfile
import unittest

from anchat import ChatError, wallet

V = json.loads(pathlib.Path(__file__).with_name("wallet_vectors.json").read_text("utf-8"))
WALLET = bytes.fromhex(V["wallet"])


class Wallet(unittest.TestCase):

    def test_three_forms_are_accepted_and_nothing_else(self):
        self.assertEqual(len(set(V["signatures"])), 3)
        for signature in map(bytes.fromhex, V["signatures"]):
            proof = wallet.Proof(WALLET, V["since"], signature)
            self.assertTrue(wallet.verify(V["peer"], V["name"], proof))
            self.assertFalse(wallet.verify(V["peer"], "bob", proof))
            self.assertFalse(wallet.verify(V["peer"][:-1] + "x", V["name"], proof))
            wrong = [proof._replace(since=V["since"] + 1), proof._replace(wallet=bytes(32)),
                     proof._replace(wallet=b""), proof._replace(signature=b"")]
            wrong += [proof._replace(signature=signature[:i] + bytes([byte ^ 1]) + signature[i + 1:])
                      for i, byte in enumerate(signature)]
            for one in wrong:
                self.assertFalse(wallet.verify(V["peer"], V["name"], one), one)

    def test_a_keypair_file_signs(self):
        path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "id.json")
        numbers = list(bytes.fromhex(V["seed"]) + WALLET)
        path.write_text(json.dumps(numbers), "utf-8")
        proof = wallet.prove(str(path), "peer", "alice")
        self.assertEqual(proof.wallet, WALLET)
        self.assertTrue(wallet.verify("peer", "alice", proof))
        for wrong in (numbers[:32], numbers[::-1], [256] * 64, 10**12, "", "[" * 4000, '"a"', {}):
            path.write_text(str(wrong), "utf-8")
            self.assertRaisesRegex(ChatError, "not a keypair", wallet.prove, str(path), "p", "a")

    def test_a_wrong_address_or_signature_is_explained(self):
        self.addCleanup(setattr, sys, "stdin", sys.stdin)
        for address, typed, error in (("0ö", "", "neither a file"),
                                      (wallet.address(WALLET), "abc", "64 bytes"),
                                      (wallet.address(WALLET), "1" * 64, "not a signature")):
            sys.stdin = io.StringIO(typed)
            with contextlib.redirect_stdout(io.StringIO()):
                self.assertRaisesRegex(ChatError, error, wallet.prove, address, "p", "a")


if __name__ == "__main__":
    unittest.main()
