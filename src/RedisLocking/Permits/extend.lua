-- Checks whether a lease holds its lock. If so, renews it for the full TTL and reserves new tokens. It is used to pass the lock
-- on inside a process, and after the answer to an acquire was lost.
--
-- KEYS[1]  the lock
-- KEYS[2]  its queue
-- KEYS[3]  the last token
-- ARGV[1]  the lease id
-- ARGV[2]  the TTL in ms
-- ARGV[3]  how many tokens to reserve (at least 1)
-- ARGV[4…] optional: the IDs of other permits, which are checked but not renewed
-- Returns  { token, count, … }   the lease holds the lock; the first token, how many were reserved, and for each other ID 1 if it's held or 0
--          { -token, count, … }  the same, if its turn must end: another process waits, or another number of permits applies or is asked for
--          { 0, 0 }              the lease does not hold the lock; an acquire may still arrive, so the caller sweeps the id
-- Errors   LAYOUT: the counter holds what this version did not write. Nothing was changed.
-- Late     A late one never shortens the lease. Its tokens stay unused.
-- Needs    Scripting/token.lua, Scripting/refusals.lua, Scripting/layout.lua, Waiting/wake.lua, Permits/holders.lua

-- If there are more places, one of another process may be among them.
local MOST_PLACES = 128

local function others_wait(lock, queue, id)
  local places = redis.pcall('ZRANGE', queue, 0, MOST_PLACES)
  if is_denied(places) then
    redis.call('ZRANGE', queue, 0, MOST_PLACES)
  end
  local kind, permits = kind_of(id)
  for _, place in ipairs(places) do
    local asked, its_permits = kind_of(place)
    if not asked or its_permits ~= permits or wake_channel('', place) ~= wake_channel('', id) then
      return true
    end
  end
  return #places > MOST_PLACES or (kind == 's' and size_of(lock) ~= tonumber(permits))
end

spread(KEYS[1])
local found, ends = find(KEYS[1], ARGV[1])
if not found then
  return { 0, 0 }
end

local token, failure = next_token(KEYS[3])
if failure then
  return failure
end

local sign = others_wait(KEYS[1], KEYS[2], ARGV[1]) and -1 or 1
prolong(KEYS[1], found, ARGV[2], ends)
local count = tokens_from(token, ARGV[3], 1)
keep_token(KEYS[3], token + count - 1)

local reply = { sign * token, count }
for i = 4, #ARGV do
  reply[#reply + 1] = find(KEYS[1], ARGV[i]) and 1 or 0
end
return reply
