"""No text can begin a row of the terminal, whatever its characters and the width are."""
import random
import unittest

import pyte
from anchat import layout

HEAD = "12:00      carol  "


class Layout(unittest.TestCase):

    def test_rows_break_at_words(self):
        text = "one  two\tthree four five " + "x" * 25
        self.assertEqual(layout.rows("12:00 a", "|", text, 31),
                         ["12:00 a | one  two three four", "        | five",
                          "        | " + "x" * 20, "        | xxxxx"])
        self.assertEqual(layout.rows(HEAD, "*", "日本語のテキスト ok", 13),
                         ["12:00 carol", "* 日本語のテ", "* キスト ok"])

    def test_control_characters_are_replaced(self):
        self.assertEqual(layout.clean("a\u202eb\u2066\u2028\x85\x9b\r\b\u200b\ud800é\u200c"),
                         "a?b????????é\u200c")
        self.assertEqual(layout.clean("e" + "\u0301" * 99), "e" + "\u0301" * 4)

    def test_a_terminal_never_breaks_a_row(self):
        parts = [" ", " " * 57, "\t", "\n", "\x1b[G", "word", "語", "\u3000", "\u00a0", "😀",
                 "e\u0301", "❤\ufe0f", "\u202e", "\u00ad", "का", "12:00      alice ◆ | "]
        rng = random.Random(1)
        for columns in range(6, 100):
            text = "".join(rng.choices(parts, k=60))
            rows = layout.rows(HEAD, "|", text, columns)
            screen = pyte.Screen(columns, len(rows) + 9)
            pyte.Stream(screen).feed("\r\n".join(rows))
            self.assertEqual(screen.cursor.y, len(rows) - 1, (columns, text))
            self.assertEqual("".join("".join(row.partition("|")[2] for row in rows).split()),
                             "".join(layout.clean(text).split()))
            for row in rows[3:]:
                self.assertRegex(row, r"^ *\| ")


if __name__ == "__main__":
    unittest.main()
