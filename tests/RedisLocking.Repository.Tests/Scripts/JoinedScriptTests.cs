using RedisLocking.Repository.Tests.Packages;
using RedisLocking.TestSupport;

namespace RedisLocking.Repository.Tests.Scripts;

/// <summary>Runs luacheck on all scripts, because Redis detects an undefined name only when a script reaches that line.</summary>
[Tier.Redis]
public sealed class JoinedScriptTests
{
    private const int CommandNotFound = 127;

    // KEYS is writable, because Lifetimes/remove.lua appends the keys that it finds. The ignored warnings are unused names (2, 31), because a script
    // uses only part of each file; shadowing (4), which overrides rely on; and formatting (6).
    private const string Luacheck =
        "luacheck . --no-config --no-color --formatter plain --codes --std lua51 --globals KEYS --read-globals redis ARGV struct cmsgpack cjson bit "
        + "--ignore '2..' '31.' '4..' '6..'";

    [Fact]
    public void Script_variants_are_included_in_the_checks()
    {
        var acquires = JoinedScripts.All.Where(script => script.Name == "Mutexes/acquire.lua").ToList();

        // The variants are a mutex, an election, and a session, each with and without a hold-off; the mutex without the flag; and the plain file.
        acquires.Count.ShouldBe(8);
        acquires.Count(script => script.Text.Contains("\nlocal HOLD_OFF", StringComparison.Ordinal)).ShouldBe(3);
    }

    [Fact]
    [Tier.System]
    public async Task Luacheck_finds_nothing_in_any_script()
    {
        var (exitCode, output) = await CheckAsync(JoinedScripts.All);

        exitCode.ShouldBe(0, output);
    }

    [Fact]
    [Tier.System]
    public async Task Luacheck_finds_undefined_names_and_accidental_globals()
    {
        var (exitCode, output) = await CheckAsync([("reads.lua", "return next_token(KEYS[1])"), ("writes.lua", "token = 1")]);

        exitCode.ShouldNotBe(0);
        output.ShouldContain("undefined variable 'next_token'");
        output.ShouldContain("global variable 'token'");
    }

    // Lua 5.1 can't compile a function with more than 200 locals or 60 upvalues. The top level of a script is one function.
    [Fact]
    [NotOnGarnet]
    public async Task Each_script_stays_under_the_limit_of_200_locals()
    {
        await using var server = await RedisServer.StartAsync();
        await using var redis = await server.ConnectAsync();
        static string DeclareLocals(int count) => string.Concat(Enumerable.Repeat("local spare ", count));

        // Confirm that the server enforces the limit, and then that each script has room for one more local.
        var error = await Should.ThrowAsync<RedisErrorException>(() => redis.SendAsync("SCRIPT", "LOAD", DeclareLocals(201)));
        error.Message.ShouldContain("200 local variables");
        foreach (var (name, text) in JoinedScripts.All)
            await Should.NotThrowAsync(() => redis.SendAsync("SCRIPT", "LOAD", DeclareLocals(1) + text), name);
    }

    private static async Task<(int ExitCode, string Output)> CheckAsync(IEnumerable<(string Name, string Text)> scripts)
    {
        var folder = Directory.CreateTempSubdirectory("redislocking-lua-");
        try
        {
            foreach (var (index, (name, text)) in scripts.Index())
                await File.WriteAllTextAsync(Path.Combine(folder.FullName, $"{index}-{name.Replace('/', '-')}"), text, TestContext.Current.CancellationToken);

            var result = await CommandLine.TryRunAsync(folder.FullName, Luacheck, new Dictionary<string, string>());
            result.ExitCode.ShouldNotBe(
                CommandNotFound,
                "This test needs the program luacheck: 'apt-get install lua-check' on Debian and Ubuntu, 'brew install luacheck' on macOS.");
            return result;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
