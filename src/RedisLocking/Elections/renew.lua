-- Renews the leases of up to 256 leaders. The proclaimed values outlive the locks by another TTL. A missing key is never created
-- again, and the lock of another lease is never changed.
--
-- Priority StartedWork
-- KEYS[i]    the i-th lock
-- KEYS[n+i]  the leader's value, where n is the number of locks
-- ARGV[1]    the TTL in ms
-- ARGV[1+i]  the i-th lease id. If the TTLs differ, that of each lease follows the ids.
-- Returns    one string of signed big-endian numbers of 8 bytes, one for each lock:
--            1  renewed
--            0  another lease has the lock, or none
-- Late       A late or repeated one never shortens a TTL.
-- Needs      Scripting/layout.lua, Scripting/outlast.lua
local n = math.floor(#KEYS / 2)
-- MGET returns nothing for a key of another type.
local holders = redis.call('MGET', unpack(KEYS, 1, n))
local replies = {}
for i = 1, n do
  local ours = is_held_by(holders[i], ARGV[1 + i])
  if ours then
    local ttl = ARGV[1 + n + i] or ARGV[1]
    outlast(KEYS[i], ttl)
    outlast(KEYS[n + i], 2 * ttl)
  end
  replies[i] = string.char(0, 0, 0, 0, 0, 0, 0, ours and 1 or 0)
end
return table.concat(replies)
