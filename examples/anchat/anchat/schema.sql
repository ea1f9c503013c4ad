-- An empty line separates two statements. Users are writers, so they cannot change the rules.
-- INSERT OR REPLACE deletes a row without its DELETE trigger. Therefore the other triggers
-- look for a row that is in the way, and no table has a rowid.
CREATE TABLE IF NOT EXISTS user(
  peer TEXT PRIMARY KEY DEFAULT (debros_caller()),
  name TEXT NOT NULL UNIQUE COLLATE NOCASE CHECK(length(name) BETWEEN 1 AND 20
    AND name NOT GLOB '*[^A-Za-z0-9_]*' AND length(name) = length(CAST(name AS BLOB))),
  wallet BLOB CHECK(length(wallet) = 32),
  since INTEGER CHECK(since BETWEEN 0 AND 99999999999),
  signature BLOB CHECK(length(signature) = 64)
) STRICT, WITHOUT ROWID;

CREATE TRIGGER IF NOT EXISTS user_insert BEFORE INSERT ON user
WHEN NEW.peer IS NOT debros_caller()
  OR EXISTS(SELECT 1 FROM user WHERE name = NEW.name AND peer IS NOT NEW.peer)
BEGIN SELECT RAISE(ABORT, 'this name belongs to another user'); END;

CREATE TRIGGER IF NOT EXISTS user_update BEFORE UPDATE ON user
WHEN OLD.peer <> debros_caller() OR NEW.peer IS NOT OLD.peer
  OR EXISTS(SELECT 1 FROM user WHERE name = NEW.name AND peer <> OLD.peer)
BEGIN SELECT RAISE(ABORT, 'this name belongs to another user'); END;

CREATE TRIGGER IF NOT EXISTS user_delete BEFORE DELETE ON user
BEGIN SELECT RAISE(ABORT, 'a user cannot be deleted'); END;

-- The id of a public room is its name. The id of a private room is the full name of its seal.
CREATE TABLE IF NOT EXISTS room(
  id TEXT PRIMARY KEY CHECK(length(id) BETWEEN 1 AND 116
    AND id NOT GLOB '*[^A-Za-z0-9_/-]*' AND length(id) = length(CAST(id AS BLOB)))
) STRICT, WITHOUT ROWID;

CREATE TRIGGER IF NOT EXISTS room_insert BEFORE INSERT ON room
WHEN NEW.id GLOB '*/*' AND NEW.id NOT GLOB debros_caller() || '/*'
BEGIN SELECT RAISE(ABORT, 'a private room needs your own seal'); END;

CREATE TRIGGER IF NOT EXISTS room_update BEFORE UPDATE ON room
BEGIN SELECT RAISE(ABORT, 'a room cannot be changed'); END;

CREATE TRIGGER IF NOT EXISTS room_delete BEFORE DELETE ON room
BEGIN SELECT RAISE(ABORT, 'a room cannot be deleted'); END;

-- The users of each private room.
CREATE TABLE IF NOT EXISTS guest(
  peer TEXT REFERENCES user,
  room TEXT REFERENCES room,
  PRIMARY KEY(peer, room)
) STRICT, WITHOUT ROWID;

CREATE TRIGGER IF NOT EXISTS guest_insert BEFORE INSERT ON guest
WHEN NEW.room NOT GLOB debros_caller() || '/*'
BEGIN SELECT RAISE(ABORT, 'only the owner of a room can invite'); END;

CREATE TRIGGER IF NOT EXISTS guest_update BEFORE UPDATE ON guest
BEGIN SELECT RAISE(ABORT, 'an invitation cannot be changed'); END;

CREATE TRIGGER IF NOT EXISTS guest_delete BEFORE DELETE ON guest
WHEN OLD.room NOT GLOB debros_caller() || '/*'
BEGIN SELECT RAISE(ABORT, 'only the owner of a room can remove a guest'); END;

CREATE TABLE IF NOT EXISTS message(
  room TEXT REFERENCES room,
  number INTEGER,
  author TEXT NOT NULL DEFAULT (debros_caller()) REFERENCES user,
  time INTEGER NOT NULL DEFAULT (unixepoch()),
  body BLOB NOT NULL CHECK(length(body) <= 4096),
  PRIMARY KEY(room, number)
) STRICT, WITHOUT ROWID;

CREATE TRIGGER IF NOT EXISTS message_insert BEFORE INSERT ON message
WHEN NEW.author IS NOT debros_caller() OR NEW.time IS NOT unixepoch()
  OR NEW.number <> (SELECT coalesce(max(number), 0) + 1 FROM message WHERE room = NEW.room)
BEGIN SELECT RAISE(ABORT, 'a message needs your id, the time and the next number'); END;

CREATE TRIGGER IF NOT EXISTS message_private BEFORE INSERT ON message
WHEN NEW.room GLOB '*/*'
  AND NOT EXISTS(SELECT 1 FROM guest WHERE peer = debros_caller() AND room = NEW.room)
BEGIN SELECT RAISE(ABORT, 'you are not a guest of this room'); END;

CREATE TRIGGER IF NOT EXISTS message_update BEFORE UPDATE ON message
BEGIN SELECT RAISE(ABORT, 'a message cannot be changed'); END;

CREATE TRIGGER IF NOT EXISTS message_delete BEFORE DELETE ON message
BEGIN SELECT RAISE(ABORT, 'a message cannot be deleted'); END;

INSERT OR IGNORE INTO room VALUES ('lobby');
