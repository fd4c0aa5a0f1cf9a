-- The rest of the MinHold of a lease that is released.
--
-- A process counts from the grant on its own clock. A handle can be released by any process, so it counts from its token, on this
-- server's clock. A token that is ahead of the clock cannot make the rest longer than the whole time.
--
-- Priority StartedWork
-- KEYS     of the calling script
-- ARGV[4]  the id that replaces that of the lease. No process and no handle has it.
-- ARGV[5]  the time in ms
-- ARGV[6]  the token from which that time counts; 0: from now
-- Returns  min_hold_left()  the rest in ms; 0 or less if there is none
-- Needs    Scripting/clock.lua
local function min_hold_left()
  local time, token = tonumber(ARGV[5]), tonumber(ARGV[6])
  return token == 0 and time or math.min(time, math.ceil(token / 1000) + time - clock_ms())
end
