-- Asks for a lock that a process is willing to wait for. The first ask joins the queue, and later ones return its state. If an
-- ask finds the lock free, it gives it to the head of the queue. Therefore a lost message costs only time.
--
-- KEYS[1]  the lock
-- KEYS[2]  its queue
-- KEYS[3]  the last token
-- ARGV[1]  the lease id, which is also the place in the queue
-- ARGV[2]  the TTL in ms
-- ARGV[3]  how many tokens to reserve if the lock is granted (at least 1)
-- ARGV[4]  1: join; 2: join in front, after a missed turn; 0: ask again. An id joins only once, and asking again never adds it.
-- ARGV[5]  the TTL of a claim in ms
-- ARGV[6]  the beginning of the names of wake channels
-- ARGV[7]  how long the queue outlives its last ask, in ms
-- ARGV[8]  when the provider was started; a mutex does not use it
-- Returns  { 1, token, count }  granted, for the full TTL; the first token, and how many were reserved
--          { 2, ms, in front }  queued and subscribed; the remaining TTL of the holder's lease (0: no end), and how many are in front
--          { 3, ms, in front }  queued, but this process is not subscribed to its wake channel
--          { 0, 0, 0 }          the id is no longer in the queue: join again with a new id
-- Errors   LOCK, LAYOUT: a key holds what this version did not write. Nothing was changed.
-- Late     A late join is swept. Any other late ask only sets the full TTL of an id that has the lock.
-- Needs    Scripting/token.lua, Scripting/layout.lua, Scripting/session.lua, Mutexes/mark.lua, Waiting/wake.lua, Waiting/alert.lua, Mutexes/handoff.lua
local lock, queue, counter = KEYS[1], KEYS[2], KEYS[3]
local id, ttl, joins = ARGV[1], tonumber(ARGV[2]), ARGV[4] ~= '0'
local holder = holder_of(lock)

local function granted()
  local token, failure = next_token(counter)
  if failure then
    return failure
  end
  local count = tokens_from(token, ARGV[3], 1)

  -- A late ask must not remove the mark of a pin.
  local mark = (holder == id .. '+' or redis.call('EXISTS', queue) == 1) and '+' or ''
  redis.call('SET', lock, id .. mark, 'PX', ttl)
  keep_token(counter, token + count - 1)
  return { 1, token, count }
end

if holder then
  local failure = layout_error(holder, lock)
  if failure then
    return failure
  end
  if is_held_by(holder, id) then
    return granted()
  end
elseif joins and redis.call('EXISTS', queue) == 0 then
  return granted()
else
  -- Without a token, as in a hold-off, the caller would wait beside a free lock and take that for a conflict.
  local _, failure = next_token(counter)
  if failure then
    return failure
  end
end

local heard = is_heard(ARGV[6], id)
local place
if ARGV[4] == '2' then
  -- The head has not asked for an alert, and now needs one.
  alert(queue, ARGV[6], true)
  place = 0
elseif joins then
  local last = redis.call('ZREVRANGE', queue, 0, 0, 'WITHSCORES')
  place = math.floor(tonumber(last[2] or '0')) + 1
else
  local score = redis.call('ZSCORE', queue, id)
  if not score then
    return { 0, 0, 0 }
  end
  place = math.floor(tonumber(score))
end
redis.call('ZADD', queue, place + (heard and 0.5 or 0), id)
redis.call('PEXPIRE', queue, ARGV[7])

if holder and string.sub(holder, -1) ~= '+' and not add_mark(lock) then
  holder = false
end
if not holder then
  local head = hand_off(lock, queue, counter, ARGV[5], ARGV[6])
  if head == id then
    return granted()
  end
end
return { heard and 2 or 3, math.max(time_left(lock, holder), 0), redis.call('ZRANK', queue, id) or 0 }
