-- The vote of one server for up to 64 locks of a quorum. It takes those that are free here, each on its own. A caller with a
-- majority of the votes then writes its token back (see Quorum/writeback.lua), and only this makes it the holder.
--
-- A server that was started or has lost its data does not vote until it is a member again (see Quorum/admit.lua).
--
-- KEYS[1]       the last token
-- KEYS[1+i]     the i-th lock
-- KEYS[1+n+i]   marks that a process waits for it, where n is the number of locks
-- ARGV[1]       the TTL in ms
-- ARGV[2]       how long a waiting process is remembered, in ms
-- ARGV[2+i]     the i-th lease id, followed by '?' if it is willing to wait
-- Returns       one string of signed big-endian numbers of 8 bytes, one for each lock:
--               > 0     taken; this is the last token of this server plus one
--               < 0     not taken; negated, it is ms + 2^28 * holder. ms is the remaining TTL of the holder's lease, and holder is a hash
--                       of its id, below 2^23
--               -2^52   this server is not a member
--               -2^53   an error; a call for this lock alone returns it
-- Errors        LOCK, LAYOUT: a key holds what this version did not write. Nothing was changed.
-- Late          It is never repeated. A late vote is not counted, and ends by its TTL at the latest.
-- Needs         Scripting/token.lua, Scripting/bytes.lua, Scripting/layout.lua, Scripting/member.lua
local NOT_MEMBER, FAILED = -4503599627370496, -9007199254740992
local LONGEST = 268435455

local n = #ARGV - 2
if not is_member(KEYS[1]) then
  return string.rep(as_bytes(NOT_MEMBER), n)
end
local last, failure = last_token(KEYS[1])
if failure then
  return failure
end

local replies = {}
for i = 1, n do
  local lock, id = KEYS[1 + i], ARGV[2 + i]
  local waits = string.byte(id, -1) == 63
  if waits then
    id = string.sub(id, 1, -2)
  end

  local taken = redis.pcall('SET', lock, id, 'NX', 'PX', ARGV[1])
  local reply = last + 1
  if not (taken and taken.ok) then
    local holder = redis.pcall('GET', lock)
    local failed = taken or layout_error(holder, lock)
    if failed and n == 1 then
      if taken then
        -- As in Mutexes/acquire.lua.
        redis.call('SET', lock, id, 'NX', 'PX', ARGV[1])
      end
      return failed
    end
    if failed then
      reply = FAILED
    else
      local left = redis.call('PTTL', lock)
      local who = tonumber(string.sub(redis.sha1hex(holder), 1, 6), 16) % 8388608
      reply = -((left < 1 and 1 or math.min(left, LONGEST)) + 268435456 * who)
      if waits then
        redis.call('SET', KEYS[1 + n + i], '1', 'PX', ARGV[2])
      end
    end
  end
  replies[i] = as_bytes(reply)
end
return table.concat(replies)
