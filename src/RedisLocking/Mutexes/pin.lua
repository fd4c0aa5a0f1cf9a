-- Fixes the value of a lock for as long as its lease lasts, so that a transaction can depend on it: the mark is set even without
-- a waiter, so no later ask appends it. It also renews the TTL, so that no renewal soon touches the key that the transaction
-- watches. The call can be repeated, and then only renews the TTL.
--
-- KEYS[1]  the lock
-- ARGV[1]  the lease id
-- ARGV[2]  the TTL in ms
-- Returns  1  pinned: the lock's value is the id with the mark
--          0  another lease has the lock, or none; nothing was changed
-- Late     A late one never shortens the TTL, and a pinned id has no later holder.
-- Needs    Scripting/refusals.lua, Scripting/layout.lua, Scripting/session.lua, Scripting/outlast.lua, Mutexes/mark.lua
local holder = holder_of(KEYS[1])
if is_denied(holder) then
  redis.call('GET', KEYS[1])
end
if not is_held_by(holder, ARGV[1]) then
  return 0
end

if holder == ARGV[1] and not add_mark(KEYS[1]) then
  return 0
end
outlast(KEYS[1], ARGV[2])
return 1
