-- Renews up to 256 leases. A missing key is never created again, and the lock of another lease is never changed.
--
-- Priority StartedWork
-- KEYS[i]    the i-th lock
-- ARGV[1]    the TTL in ms
-- ARGV[1+i]  the i-th lease id. If the TTLs differ, that of each lease follows the ids.
-- Returns    one string of signed big-endian numbers of 8 bytes: one for each lock, or a single one that applies to all
--            1  renewed
--            0  another lease has the lock, or none
-- Late       A late or repeated one never shortens a TTL.
-- Needs      Scripting/layout.lua, Scripting/outlast.lua
local call, ttl = redis.call, ARGV[1]
-- MGET returns nothing for a key of another type.
local holders = call('MGET', unpack(KEYS))
local replies
for i = 1, #KEYS do
  if is_held_by(holders[i], ARGV[1 + i]) then
    outlast(KEYS[i], ARGV[1 + #KEYS + i] or ttl)
  else
    replies = replies or {}
    replies[i] = 0
  end
end

if not replies then
  return string.char(0, 0, 0, 0, 0, 0, 0, 1)
end
for i = 1, #KEYS do
  replies[i] = string.char(0, 0, 0, 0, 0, 0, 0, replies[i] or 1)
end
return table.concat(replies)
