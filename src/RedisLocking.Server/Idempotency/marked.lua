-- Says whether a request has a mark of Idempotency/mark.lua.
--
-- A repeated or late copy is harmless, because the script only reads.
--
-- KEYS     the sets of the mark
-- ARGV[1]  the mark
-- Returns  1 if it has, else 0
-- Needs    Scripting/clock.lua
for _, set in ipairs(KEYS) do
  local ends = redis.call('ZSCORE', set, ARGV[1])
  if ends and ends * 1000 > clock_ms() then
    return 1
  end
end
return 0
