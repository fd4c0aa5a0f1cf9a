-- Acquires up to 64 free locks with SET NX PX, each for its own lease. If one of them is held or contains other data, the others are
-- not affected. The lock of an orphan is free. This is only checked if the key has a value.
--
-- A lease that is detached from the beginning has its token in its id. The caller passes the id up to that point.
--
-- KEYS[1]    the last token
-- KEYS[1+i]  the i-th lock
-- ARGV[1]    the TTL in ms
-- ARGV[2]    how many tokens to reserve for each lock (at least 1)
-- ARGV[2+i]  the i-th lease id; if it ends with '/', its first token is appended
-- Returns    one string of signed big-endian numbers of 8 bytes. If all locks were granted, it is one number: the first token of
--            the first lock. The tokens of the next lock follow, and so on. Otherwise there is one number for each lock:
--            > 0     granted; this is its first token
--            < 0     held; negated, this is the remaining TTL of the holder's lease in ms
--            0       held without an end, because the key was made persistent
--            -2^53   an error; a call for this lock alone returns it
--            If each lock got fewer tokens than wanted, two more bytes say how many.
-- Errors     LOCK, LAYOUT: a key holds what this version did not write. Nothing was changed.
-- Late       It is never repeated. A late one takes only free locks, for ids that their process sweeps.
-- Needs      Scripting/token.lua, Scripting/bytes.lua, Scripting/layout.lua, Scripting/session.lua
local first, failure = next_token(KEYS[1])
if failure then
  return failure
end

local pcall, ttl, tokens = redis.pcall, ARGV[1], tokens_from(first, ARGV[2], #KEYS - 1)
local next_free = first
local replies
for i = 1, #KEYS - 1 do
  local lock, id = KEYS[1 + i], ARGV[2 + i]
  if string.byte(id, -1) == 47 then
    id = id .. string.format('%.0f', next_free)
  end
  local granted = pcall('SET', lock, id, 'NX', 'PX', ttl)
  local holder = not granted and pcall('GET', lock)
  local session = holder and find_session(lock, holder)
  if session == 0 then
    -- The mark stays, because quiet waiters do not know that the session has ended.
    granted = pcall('SET', lock, id .. string.match(holder, '%+?$'), 'PX', ttl)
  elseif type(session) == 'table' then
    -- The script must go on, because it may have granted other locks.
    granted = session
  end
  if granted and granted.ok then
    if replies then
      replies[i] = as_bytes(next_free)
    end
    next_free = next_free + tokens
  else
    if not replies then
      replies = {}
      for before = 1, i - 1 do
        replies[before] = as_bytes(first + (before - 1) * tokens)
      end
    end

    local failed = granted or layout_error(holder, lock)
    if failed and #KEYS == 2 then
      if granted then
        -- This ends the script with the same error. Redis adds the line of the script, which shows the command that it refused.
        is_orphan(lock, holder)
        redis.call('SET', lock, id, 'NX', 'PX', ttl)
      end
      return failed
    end
    local left = failed and 0 or time_left(lock, holder)
    replies[i] = as_bytes(failed and -9007199254740992 or (left < 0 and 0 or -math.max(left, 1)))
  end
end

if next_free > first then
  keep_token(KEYS[1], next_free - 1)
end
local fewer = tokens < tonumber(ARGV[2]) and string.char(math.floor(tokens / 256), tokens % 256) or ''
return (replies and table.concat(replies) or as_bytes(first)) .. fewer
