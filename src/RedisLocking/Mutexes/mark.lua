-- Appends the mark to the value of a mutex.
--
-- Redis stops the clock of expiry while a script runs, but Garnet does not. There the key may expire after the script has read it, and
-- APPEND would then create a key that holds only the mark and never expires.
--
-- KEYS     none of its own
-- ARGV     none
-- Returns  add_mark(lock)  false if the lock has expired
local function add_mark(lock)
  if redis.call('APPEND', lock, '+') > 1 then
    return true
  end
  redis.call('DEL', lock)
  return false
end
