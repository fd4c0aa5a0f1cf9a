-- Detaches a leadership together with its proclaimed value. It stands before Mutexes/detach.lua, and acts when that script
-- has given the lock to the detached lease and stores its token.
--
-- KEYS[1]  the lock
-- KEYS[2]  its queue
-- KEYS[3]  the last token
-- KEYS[4]  the leader's value
-- ARGV[1]  the lease id
-- ARGV[2]  the id of the detached lease up to its token
-- ARGV[3]  the end of that id
-- ARGV[4]  the TTL in ms
-- Returns  keep_token(key, token)  as in Scripting/token.lua, but also gives the value to the detached lease with that token
-- Needs    Elections/told.lua
-- Overrides Scripting/token.lua
local keep_token_alone = keep_token
local function keep_token(key, token)
  keep_token_alone(key, token)
  if told_by(KEYS[4]) == ARGV[1] then
    local number = string.format('%.0f', token)
    redis.call('HMSET', KEYS[4], 'id', ARGV[2] .. number .. ARGV[3], 'token', number)
    redis.call('PEXPIRE', KEYS[4], 2 * ARGV[4])
    tell_observers(KEYS[1])
  end
end
