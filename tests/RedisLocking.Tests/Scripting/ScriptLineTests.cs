using Microsoft.Extensions.Logging.Abstractions;
using RedisLocking.Connections;
using RedisLocking.Mutexes;
using RedisLocking.Scripting;
using RedisLocking.TestSupport;
using RedisLocking.Timing;

namespace RedisLocking.Tests.Scripting;

/// <summary>Verifies that error messages identify the source file and line, although Redis reports lines of the combined script.</summary>
[Tier.Redis]
public sealed class ScriptLineTests
{
    private static readonly ServerScript ForceScript = MutexScripts.For(holdOff: TimeSpan.FromSeconds(5)).Force;

    [Theory]
    // Redis 5 and 6
    [InlineData("ERR Error running script (call to f_db8d): @user_script:#: user_script:#: attempt to index",
        "ERR Error running script (call to f_db8d): #: #: attempt to index")]
    [InlineData("@user_script: #: Wrong number of args calling Redis command", "#: Wrong number of args calling Redis command")] // redis.pcall before Redis 7
    // Redis 7 and later, and Valkey
    [InlineData("ERR user_script:#: attempt to index script: db8d, on @user_script:#.", "ERR #: attempt to index script: db8d, on #.")]
    [InlineData("user_script:#: attempt to index", "#: attempt to index")] // Returned by a script that caught the error
    public void Script_error_format_of_each_server_version_is_translated(string reply, string translated)
    {
        const string Code = "local head = redis.pcall('ZPOPMIN', queue)";

        // In a reply, # represents a line of the combined script. In its translation, # represents the source file and line.
        var replyWithLine = reply.Replace("#", $"{GetLineNumber(Code, ForceScript.Text)}", StringComparison.Ordinal);
        var expected = translated.Replace("#", GetLocation(Code, "Mutexes/handoff.lua"), StringComparison.Ordinal);

        var failure = ServerErrors.FromScriptError(replyWithLine, ForceScript);

        failure.Message.ShouldBe($"Redis replied '{expected}'");
    }

    [Theory]
    [InlineData("user_script:0: boom")]
    [InlineData("user_script:99999: boom")]
    [InlineData("user_script:99999999999: boom")]
    public void Line_number_outside_the_script_is_left_unchanged(string reply) =>
        ServerErrors.FromScriptError(reply, ForceScript).Message.ShouldBe($"Redis replied '{reply}'");

    [Fact]
    public void Each_script_line_maps_to_its_source_file()
    {
        var lines = ForceScript.Text.Split('\n');

        // The first two lines, the flag for undeclared keys and HOLD_OFF, have no source file.
        for (var line = 3; line <= lines.Length; line++)
        {
            // A location has the form "Mutexes/force.lua:12".
            var location = ForceScript.GetSourceLocation(line)!.Split(':');
            var sourceLines = ReadSourceFile(location[0]).Split('\n');
            var sourceLineNumber = int.Parse(location[1], provider: null);
            sourceLines[sourceLineNumber - 1].ShouldBe(lines[line - 1]);
        }
    }

    [Fact]
    [NotOnGarnet]
    public async Task Lua_error_from_a_server_includes_the_file_and_line()
    {
        await using var server = await RedisServer.StartAsync();
        var clock = new MonotonicClock(TimeProvider.System);
        await using var connection = RedisConnection.Create(server.ConnectionString, clock, NullLogger.Instance);
        var runner = new ScriptRunner(connection, new KeySpace("locks"), clock);

        // The seventh argument must be a number, so this string causes a Lua error.
        var failure = await Should.ThrowAsync<StoreFailure>(
            () => runner.RunAsync(ForceScript, _ => ["locks:{job}"], [0, 0, 0, 0, 0, 0, "no deadline"], clock.Now + TimeSpan.FromSeconds(30)));

        failure.Message.ShouldContain($"{GetLocation("tonumber(ARGV[7])", "Mutexes/force.lua")}: attempt to compare");
        failure.Message.ShouldNotContain("user_script");
    }

    [Fact]
    [NotOnGarnet]
    public async Task Error_in_a_batch_includes_the_file_and_line()
    {
        // The acquire script calls PTTL for a held lock, which fails because the command is renamed.
        await using var server = await RedisServer.StartAsync(new RedisServerOptions { ExtraArguments = ["--rename-command", "PTTL", "RENAMED"] });
        await using var locks = new RedisLockProvider(
            new RedisLockOptions { ConnectionString = server.ConnectionString, OperationDeadline = TimeSpan.FromSeconds(30) });
        await server.CliAsync("SCRIPT", "LOAD", MutexScripts.Default.Acquire.Text);
        await server.CliAsync("SET", "locks:{job}", "v1/other/1");

        var failure = await Should.ThrowAsync<LockUnavailableException>(() => locks.Mutex("job").TryAcquireAsync(TimeSpan.Zero).WithTestTimeout());

        failure.Message.ShouldContain(GetLocation("redis.call('PTTL'", "Mutexes/acquire-single.lua"));
    }

    private static string GetLocation(string code, string file) => $"{file}:{GetLineNumber(code, ReadSourceFile(file))}";

    private static int GetLineNumber(string code, string text) => text.AsSpan(0, text.IndexOf(code, StringComparison.Ordinal)).Count('\n') + 1;

    private static string ReadSourceFile(string file) => File.ReadAllText(Path.Combine(RepositoryRoot.Path, "src/RedisLocking", file));
}
