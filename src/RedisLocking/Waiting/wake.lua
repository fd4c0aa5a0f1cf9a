-- The wake channels. Each process has one channel for messages about locks that were granted to it.
--
-- KEYS     none of its own
-- ARGV     none; channels is the beginning of the names of wake channels, and is followed by the random part of the lease id
-- Returns  wake_channel(channels, id)              the channel of the process that the id belongs to
--          is_heard(channels, id)                  whether that process is subscribed, as far as this server knows
--          is_gone(counter, channels, id, score)   whether the waiter with this id and score was subscribed when it last asked, and is
--                                                  not now. False in a Cluster, whose counters have a hash tag: each node counts its own
--                                                  subscribers, and the slot may have moved since the last ask.
--          tell(channels, id, token, claim, lock)  publishes a grant, see Waiting/HandoffMessage.cs.
local function wake_channel(channels, id)
  return channels .. string.match(id, '([^/]+)/[^/]+$')
end

local function is_heard(channels, id)
  local count = redis.pcall('PUBSUB', 'NUMSUB', wake_channel(channels, id))
  return count.err == nil and count[2] > 0
end

local function is_gone(counter, channels, id, score)
  return tonumber(score) % 1 >= 0.5 and not string.find(counter, '{', 1, true) and not is_heard(channels, id)
end

local function tell(channels, id, token, claim, lock)
  redis.pcall('PUBLISH', wake_channel(channels, id), 'v1 ' .. string.format('%.0f', token) .. ' ' .. claim .. ' ' .. id .. ' ' .. lock)
end
