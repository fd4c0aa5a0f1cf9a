-- Turns a lease into a detached lease: the value of the lock becomes the id of the detached lease, with a new token as its
-- sequence. The process that held the lock only knows the old id, so its later calls have no effect. The call can be repeated,
-- and then returns the outcome of its first run. Waiters get an alert, because the new lease may end
-- sooner, and its release may send none.
--
-- KEYS[1]  the lock
-- KEYS[2]  its queue
-- KEYS[3]  the last token
-- ARGV[1]  the lease id
-- ARGV[2]  the id of the detached lease up to its token
-- ARGV[3]  the end of that id: empty for a mutex, and 'e' for an election
-- ARGV[4]  the TTL in ms
-- ARGV[5]  the beginning of the names of wake channels
-- Returns  > 0  the token of the detached lease
--          0    the lease has ended; nothing was changed
-- Errors   LAYOUT: the counter holds what this version did not write. Nothing was changed.
-- Late     A late copy finds the detached lease or neither id. If no copy was answered, both ids are swept.
-- Needs    Scripting/token.lua, Scripting/layout.lua, Waiting/alert.lua
local lock, before = KEYS[1], ARGV[2]
-- MGET returns nothing for a key of another type.
local holder = redis.call('MGET', lock)[1]
if not holder then
  return 0
end

if string.sub(holder, 1, #before) == before then
  return tonumber(string.match(holder, '%d+', #before + 1))
end
if not is_held_by(holder, ARGV[1]) then
  return 0
end

local token, failure = next_token(KEYS[3])
if failure then
  return failure
end
local mark = holder == ARGV[1] and '' or '+'
redis.call('SET', lock, before .. string.format('%.0f', token) .. ARGV[3] .. mark, 'PX', ARGV[4])
keep_token(KEYS[3], token)
if mark ~= '' then
  alert(KEYS[2], ARGV[5], true)
end
return token
