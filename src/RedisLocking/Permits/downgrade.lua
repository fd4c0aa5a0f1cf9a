-- Makes the writer a reader with a new id. No other writer can get the lock in between. Readers at the head of the queue get the
-- lock too. The call can be repeated, and then returns the outcome of its first run.
--
-- KEYS[1]  the lock
-- KEYS[2]  its queue
-- KEYS[3]  the last token
-- ARGV[1]  the lease id of the writer
-- ARGV[2]  the new lease id of the reader
-- ARGV[3]  the TTL in ms
-- ARGV[4]  the TTL of a claim in ms
-- ARGV[5]  the beginning of the names of wake channels
-- Returns  > 0  the token of the reader
--          0    the writer's lease has ended
-- Errors   LAYOUT: the counter holds what this version did not write. Nothing was changed.
-- Late     A late copy only sets the reader's full TTL. If no copy was answered, the reader's id is swept.
-- Needs    Scripting/token.lua, Permits/holders.lua, Permits/handoff.lua
local lock, writer, reader = KEYS[1], ARGV[1], ARGV[2]
spread(lock)
local found = find(lock, reader)
if not find(lock, writer) and found ~= reader then
  return 0
end

-- This token grants nothing new, so Scripting/heldoff.lua does not refuse it.
local token, failure = next_token(KEYS[3], true)
if failure then
  return failure
end
hold(lock, reader, ARGV[3], 0)
redis.call('ZREM', lock, writer)
keep_token(KEYS[3], token)
hand_off(lock, KEYS[2], KEYS[3], ARGV[4], ARGV[5])
return token
