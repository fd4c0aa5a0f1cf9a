using RedisLocking.Mutexes;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Scripting;

/// <summary>Garnet can expire a key between two commands of a script. These tests delete the lock before each command in turn.</summary>
[Tier.Redis]
public sealed class ExpiryInScriptTests(RedisServerFixture redis)
{
    private const string Holder = "v1/host/1/aaa/1";
    private const string Caller = "v1/host/1/bbb/1";
    private const string Ttl = "60000";

    private readonly string _prefix = Providers.NewPrefix();

    private string LockKey => $"{_prefix}:{{order}}";

    private string CounterKey => $"{_prefix}:token";

    [Fact]
    public Task Acquire_script_leaves_a_valid_lock_when_the_key_expires_at_any_step() =>
        ExpireAtEachStepAsync(MutexScripts.Default.Acquire.Text, [CounterKey, LockKey], [Ttl, "2", Caller]);

    [Fact]
    public Task Poll_script_leaves_a_valid_lock_when_the_key_expires_at_any_step() => ExpireAtEachStepAsync(
        MutexScripts.Default.Poll.Text, [LockKey, $"{LockKey}:queue", CounterKey], [Caller, Ttl, "1", "1", Ttl, $"{_prefix}:wake:", Ttl, "0"]);

    [Fact]
    public Task Pin_script_leaves_a_valid_lock_when_the_key_expires_at_any_step() => ExpireAtEachStepAsync(MutexScripts.Pin.Text, [LockKey], [Holder, Ttl]);

    private async Task ExpireAtEachStepAsync(string script, string[] keys, string[] arguments)
    {
        for (var step = 1; step <= 20; step++)
        {
            await redis.Server.CliAsync("DEL", $"{LockKey}:queue");
            await redis.Server.CliAsync("SET", LockKey, Holder, "PX", Ttl);

            await redis.Server.CliAsync(["EVAL", CreateExpiryPrologue(step) + script, $"{keys.Length}", .. keys, .. arguments]);

            var value = (await redis.Server.CliAsync("GET", LockKey)).Text;
            if (value is not null)
            {
                value.TrimEnd('+').ShouldBeOneOf([Holder, Caller], $"Step {step}");
                (await redis.Server.CliAsync("PTTL", LockKey)).Number.ShouldBePositive($"Step {step}");
            }
        }
    }

    // Returns Lua code that wraps redis.call and redis.pcall, so that the holder's key is deleted before the specified command.
    private string CreateExpiryPrologue(int step) => $$"""
        local server, steps = redis, 0
        local function counted(run)
          return function(...)
            steps = steps + 1
            if steps == {{step}} and server.call('GET', '{{LockKey}}') == '{{Holder}}' then
              server.call('DEL', '{{LockKey}}')
            end
            return run(...)
          end
        end
        local redis = setmetatable({ call = counted(server.call), pcall = counted(server.pcall) }, { __index = server })

        """;
}
