-- Reserves the number of a proclamation for a detached leadership. Several processes may have its handle, so none of them can
-- count its proclamations. The next call, Elections/proclaim.lua, uses the number, and the value with the greatest number stays.
--
-- If the number were taken in the call that proclaims, the order of arrival would decide. A call whose answer was given up may
-- still arrive late, and would replace a value that was proclaimed after it. With two calls, a proclamation that starts after
-- another one has ended has a greater number, so the late packet has no effect.
--
-- KEYS[1]  the lock
-- KEYS[2]  the leader's value
-- ARGV[1]  the lease id
-- ARGV[2]  the TTL in ms, for which the number outlives the lock
-- Returns  > 0  a number that is greater than those of all proclamations of this leadership so far
--          0    another lease has the lock, or none; nothing was changed
-- Errors   LAYOUT: the key holds what this version did not write. Nothing was changed.
-- Late     A late one only uses up a number.
-- Needs    Scripting/layout.lua, Elections/told.lua
local lock, leader, id = KEYS[1], KEYS[2], ARGV[1]
-- MGET returns nothing for a key of another type.
if not is_held_by(redis.call('MGET', lock)[1], id) then
  return 0
end

local by, failure = told_by(leader)
if failure then
  return failure
end
local number = tonumber(redis.call('HGET', leader, 'numbered') or '0')
if by == id then
  number = math.max(number, tonumber(redis.call('HGET', leader, 'revision')))
end
redis.call('HMSET', leader, 'numbered', number + 1)
local left = redis.call('PTTL', lock)
redis.call('PEXPIRE', leader, math.max(left, 0) + ARGV[2])
return number + 1
