-- Makes a server a member again, after all of its votes from before its start have expired.
--
-- The waiting time has a mark: the run id of the server, and the time at which the waiting time ends. The tokens that were read
-- from the other servers are valid only for this mark. If the server was started or emptied again in the meantime, a late answer
-- therefore changes nothing.
--
-- KEYS[1]  the last token
-- ARGV[1]  the waiting time in ms: the longest TTL
-- ARGV[2]  the mark for which the tokens of the other servers were read, after its time had ended; '' to start, or to read the state
-- ARGV[3]  the greatest of those tokens
-- ARGV[4]  1: no server has ever voted, so the time of that mark need not have ended (see Quorum/UnusedServerAdmission.cs); otherwise 0
-- Returns  { 1, last, 0, '' }     the server is a member; its last token
--          { 0, last, ms, mark }  the server waits for this time; 0: it needs the tokens of the other servers now
-- Errors   LAYOUT: a key holds what this version did not write.
-- Needs    Scripting/clock.lua, Scripting/token.lua, Scripting/member.lua
local counter, member, held_off = KEYS[1], KEYS[1] .. ':member', KEYS[1] .. ':held-off'
local last, failure = last_token(counter)
if failure then
  return failure
end
if is_member(counter) then
  return { 1, string.format('%.0f', last), 0, '' }
end

local run, now = run_id(), clock_ms()
local mark = redis.call('GET', held_off) or ''
local marked_run, ready = string.match(mark, '^(%x+)/(%d+)$')
if marked_run ~= run then
  ready = string.format('%.0f', now + ARGV[1])
  mark = run .. '/' .. ready
  redis.call('SET', held_off, mark)
end
local left = math.max(tonumber(ready) - now, 0)
if (left > 0 and ARGV[4] ~= '1') or ARGV[2] ~= mark then
  return { 0, string.format('%.0f', last), left, mark }
end

last = math.max(last, tonumber(ARGV[3]))
keep_token(counter, last)
redis.call('SET', member, run)
redis.call('DEL', held_off)
return { 1, string.format('%.0f', last), 0, '' }
