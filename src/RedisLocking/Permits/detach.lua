-- Turns a lease into a detached lease: the id of the detached lease, with a new token as its sequence, replaces the old id among
-- the holders. The call can be repeated, and then returns the outcome of its first run. Waiters get an alert, because the new lease may end
-- sooner, and its release may send none.
--
-- KEYS[1]  the lock
-- KEYS[2]  its queue
-- KEYS[3]  the last token
-- ARGV[1]  the lease id
-- ARGV[2]  the id of the detached lease up to its token
-- ARGV[3]  the end of that id: the letter of its kind, and the permits of a semaphore
-- ARGV[4]  the TTL in ms
-- ARGV[5]  the beginning of the names of wake channels
-- Returns  > 0  the token of the detached lease
--          0    the lease has ended; nothing was changed
-- Errors   LAYOUT: the counter holds what this version did not write. Nothing was changed.
-- Late     A late copy finds the detached lease or neither id. If no copy was answered, both ids are swept.
-- Needs    Scripting/token.lua, Scripting/refusals.lua, Waiting/alert.lua, Permits/holders.lua
local lock, id, before = KEYS[1], ARGV[1], ARGV[2]
spread(lock)
local ends = redis.pcall('ZSCORE', lock, id)
if is_denied(ends) then
  redis.call('ZSCORE', lock, id)
end
if type(ends) == 'table' then
  return 0
end

if not ends then
  -- Searching all holders is only necessary after an answer was lost.
  for _, holder in ipairs(redis.call('ZRANGE', lock, 0, -1)) do
    if string.sub(holder, 1, #before) == before then
      return tonumber(string.match(holder, '%d+', #before + 1))
    end
  end
  return 0
end

local token, failure = next_token(KEYS[3])
if failure then
  return failure
end
hold(lock, before .. string.format('%.0f', token) .. ARGV[3], ARGV[4], 0)
redis.call('ZREM', lock, id)
keep_token(KEYS[3], token)
alert(KEYS[2], ARGV[5], true)
return token
