-- Tells all processes that a lock was taken away. A detached lease may be held by several processes, and Redis does not know
-- which.
--
-- KEYS     none of its own
-- ARGV     none
-- Returns  tell_forced(channel, database, token, lock)
--          publishes that all leases of the lock with a smaller token have ended. Redis passes a message to the clients of all
--          logical databases, so the message contains the database: 'v2 database token key'. Nothing depends on this message: a
--          holder that misses it is rejected at its next renewal.
local function tell_forced(channel, database, token, lock)
  redis.pcall('PUBLISH', channel, 'v2 ' .. database .. ' ' .. string.format('%.0f', token) .. ' ' .. lock)
end
