-- Marks a request for a time.
--
-- A key of its own would cost a mark about 150 bytes. In a small sorted set it costs about 20, because Redis packs such a set. So a mark
-- goes into the first of its sets that is still small. Each of them is shared by fewer marks than the one before it, which keeps the
-- number of keys low at any load. The score is the end of the mark in seconds.
--
-- A repeated or late copy only lets the mark last longer.
--
-- KEYS     the sets of the mark
-- ARGV[1]  the mark
-- ARGV[2]  how long it lasts in ms
-- ARGV[3]  how long any mark lasts at most in ms
-- Returns  1
-- Needs    Scripting/clock.lua
local PACKED = 128 -- The default of zset-max-listpack-entries.

local now = clock_ms()
local ends = math.ceil((now + ARGV[2]) / 1000)
for _, set in ipairs(KEYS) do
  if tonumber(redis.call('ZSCORE', set, ARGV[1]) or 0) >= ends then
    return 1
  end
end
for index, set in ipairs(KEYS) do
  -- The service's Redis user need not have ZREMRANGEBYSCORE. After this write, a full Redis takes the mark, which frees a record.
  redis.call('ZREM', set, ARGV[1], unpack(redis.call('ZRANGEBYSCORE', set, 0, math.floor(now / 1000), 'LIMIT', 0, PACKED)))
  if index == #KEYS or redis.call('ZCARD', set) < PACKED then
    redis.call('ZADD', set, ends, ARGV[1])
    redis.call('PEXPIRE', set, ARGV[3])
    return 1
  end
end
