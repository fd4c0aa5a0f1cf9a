-- Checks that grants still exist, and writes once. A WAIT on the same connection then waits until replicas have this write, and
-- therefore the grants before it.
--
-- A grant that does not exist was made by another server, for example before a failover. The replicas of this server do not have
-- it, however many of them answer.
--
-- KEYS[1]    the key to write
-- KEYS[1+i]  the i-th lock
-- ARGV[1]    the TTL of that key in ms
-- ARGV[1+i]  the i-th lease id
-- Returns    one string with a byte for each lock: '1' if the lease holds it, otherwise '0'
-- Late       It changes no lock.
-- Needs      Scripting/layout.lua
local replies = {}
for i = 2, #KEYS do
  local lock, id = KEYS[i], ARGV[i]
  local type = redis.call('TYPE', lock).ok
  local held = (type == 'string' and is_held_by(redis.call('GET', lock), id)) or (type == 'zset' and redis.call('ZSCORE', lock, id))
  replies[i - 1] = held and '1' or '0'
end
redis.call('SET', KEYS[1], '1', 'PX', ARGV[1])
return table.concat(replies)
