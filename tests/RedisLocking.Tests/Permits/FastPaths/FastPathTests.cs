using RedisLocking.Permits;
using RedisLocking.Scripting;
using RedisLocking.TestSupport;

namespace RedisLocking.Tests.Permits.FastPaths;

/// <summary>Verifies the fast paths of permits and readers against the general scripts.</summary>
[Tier.Redis]
[NotOnGarnet]
public sealed class FastPathTests(RedisServerFixture redis)
{
    private const string RunCommand = "return redis.call(ARGV[1], KEYS[1], unpack(ARGV, 2))";

    private const string ReadState = """
        local state = {}
        for i, key in ipairs(KEYS) do
          local is_set = redis.call('TYPE', key).ok == 'zset'
          state[i] = { redis.call('PTTL', key), is_set and redis.call('ZRANGE', key, 0, -1, 'WITHSCORES') or redis.call('GET', key) }
        end
        return state
        """;

    private readonly Dictionary<string, string> _hashes = new(StringComparer.Ordinal);

    public static TheoryData<int> MoreSeeds => [.. Enumerable.Range(3, 22)];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public Task Fast_paths_produce_the_replies_and_keys_of_the_general_scripts(int seed) => CompareWithGeneralScriptsAsync(seed);

    [Theory]
    [Tier.System]
    [MemberData(nameof(MoreSeeds))]
    public Task Fast_paths_match_the_general_scripts_for_more_seeds(int seed) => CompareWithGeneralScriptsAsync(seed);

    [Theory]
    [InlineData("s9")]
    [InlineData("r")]
    public async Task Lock_with_holders_and_room_is_acquired_and_released_without_the_general_scripts(string kind)
    {
        await using var store = new PermitStore(redis.Server);
        string[] ids = [.. Enumerable.Range(0, 8).Select(number => PermitStore.CreateLeaseId("process", $"{number}{kind}"))];
        await store.AcquireAsync(ids[0]);

        foreach (var batch in new[] { ids[1..2], ids[2..7], ids[7..] })
        {
            var file = batch.Length == 1 ? "Permits/acquire-single.lua" : "Permits/acquire-batch.lua";
            await RunAloneAsync(file, ["60000", "1", "1000", "wake:", "1", "3000"], batch);
        }

        await RunAloneAsync("Permits/release-single.lua", ["1000", "wake:"], ids[..1]);

        (await store.GetHoldersAsync()).ShouldBe(ids[1..], ignoreOrder: true);

        Task RunAloneAsync(string file, string[] arguments, string[] batch)
        {
            string[] keys = [store.CounterKey, .. batch.Select(_ => $"{store.Keys.Lock}"), .. batch.Select(_ => $"{store.Keys.Queue}")];
            return redis.Server.CliAsync(["EVAL", ServerScript.Load(file).Text, $"{keys.Length}", .. keys, .. arguments, .. batch]);
        }
    }

    private async Task CompareWithGeneralScriptsAsync(int seed)
    {
        await using var connection = await redis.Server.ConnectAsync();
        var history = new ScriptHistory(seed);
        var expectedPrefix = Providers.NewPrefix();
        var actualPrefix = Providers.NewPrefix();
        for (var step = 0; step < 250; step++)
        {
            var call = history.Next();
            var general = call.Script == "command" ? RunCommand : ServerScript.Load($"Permits/{call.Script}.lua").Text;
            var withFastPath = call.Script switch
            {
                "acquire" => PermitScripts.Default.Acquire.Text,
                "release" => PermitScripts.Default.Release.Text,
                _ => general,
            };

            var expected = await ObserveAsync(expectedPrefix, general, call);
            var actual = await ObserveAsync(actualPrefix, withFastPath, call);

            actual.ShouldBe(expected, $"Step {step}: {call}");
        }

        async Task<string> ObserveAsync(string prefix, string script, ScriptCall call)
        {
            var now = $"{history.NowMicroseconds}";
            var reply = await RunAsync(connection, prefix, script, call.Keys, [.. call.Arguments, now]);
            var state = await RunAsync(connection, prefix, ReadState, history.AllKeys, [now]);
            return $"{reply} {state}";
        }
    }

    private static string ReadFile(string name) => File.ReadAllText(Path.Combine(RepositoryRoot.Path, "tests/RedisLocking.Tests/Permits/FastPaths", name));

    // Runs the script in virtual time, and converts its binary and error replies to text.
    private static string Wrap(string script) => $$"""
        --!df flags=allow-undeclared-keys
        {{ReadFile("clock.lua")}}
        local function run()
        {{script}}
        end
        local reply = run()
        if type(reply) == 'string' then
          return { string.byte(reply, 1, -1) }
        end
        return type(reply) == 'table' and reply.err or reply
        """;

    private async Task<RedisReply> RunAsync(RespConnection connection, string prefix, string script, string[] keys, string[] arguments)
    {
        if (!_hashes.TryGetValue(script, out var hash))
        {
            hash = (await connection.SendAsync("SCRIPT", "LOAD", Wrap(script))).Text!;
            _hashes.Add(script, hash);
        }

        return await connection.SendAsync(["EVALSHA", hash, $"{keys.Length}", .. keys.Select(key => $"{prefix}:{key}"), .. arguments]);
    }
}
