-- Checks whether a lease holds its lock. If so, renews it for the full TTL and reserves new tokens. It is used after the answer
-- to an acquire was lost (the lost token is never used, so tokens still rise). It is also used by a process that passes the lock
-- on between its own waiters, to get more tokens and to find out whether another process waits.
--
-- KEYS[1]  the lock
-- KEYS[2]  its queue; the mark in the lock's value makes reading it unnecessary
-- KEYS[3]  the last token
-- ARGV[1]  the lease id
-- ARGV[2]  the TTL in ms
-- ARGV[3]  how many tokens to reserve (at least 1)
-- Returns  { token, count }   the lease holds the lock and no other process waits; the first token, and how many were reserved
--          { -token, count }  the same, if another process waits
--          { 0, 0 }           the lease does not hold the lock; an acquire may still arrive, so the caller sweeps the id
-- Errors   LAYOUT: the counter holds what this version did not write. Nothing was changed.
-- Late     A late one sets the full TTL, which shortens nothing. Its tokens stay unused.
-- Needs    Scripting/refusals.lua, Scripting/token.lua, Scripting/layout.lua, Scripting/session.lua
local holder = holder_of(KEYS[1])
if is_denied(holder) then
  redis.call('GET', KEYS[1])
end
if not is_held_by(holder, ARGV[1]) then
  return { 0, 0 }
end

local token, failure = next_token(KEYS[3])
if failure then
  return failure
end

redis.call('PEXPIRE', KEYS[1], ARGV[2])
local count = tokens_from(token, ARGV[3], 1)
keep_token(KEYS[3], token + count - 1)
return { holder == ARGV[1] and token or -token, count }
