-- Stores tokens on one server: the counter becomes the greatest of them. Only the tokens of leases that hold their lock here at this
-- moment count. This makes tokens rise. If two grants of a lock are each written back to a majority, at least one server has
-- both. There the earlier lease had ended before the later one came, so the later vote has seen the earlier token. Without this
-- check, a late write-back would count although its lease has ended.
--
-- KEYS[1]    the last token
-- KEYS[1+i]  the i-th lock
-- ARGV[i]    the i-th lease id, a space, and its last token
-- Returns    one string of signed big-endian numbers of 8 bytes, one for each lock: 1 if the lease holds the lock here, otherwise 0
-- Errors     LAYOUT: the counter holds what this version did not write. Nothing was changed.
-- Needs      Scripting/token.lua
local last, failure = last_token(KEYS[1])
if failure then
  return failure
end

local holders = redis.call('MGET', unpack(KEYS, 2))
local replies, greatest = {}, last
for i = 1, #ARGV do
  local id, token = string.match(ARGV[i], '^(.*) (%d+)$')
  local is_here = holders[i] == id
  if is_here then
    greatest = math.max(greatest, tonumber(token))
  end
  replies[i] = string.char(0, 0, 0, 0, 0, 0, 0, is_here and 1 or 0)
end
if greatest > last then
  keep_token(KEYS[1], greatest)
end
return table.concat(replies)
