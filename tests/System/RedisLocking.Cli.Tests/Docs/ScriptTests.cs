using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Docs;

/// <summary>Tests that the script in docs/cli.md stops if it can't acquire its lock.</summary>
public sealed class ScriptTests
{
    [Fact]
    public async Task Documented_script_exits_with_the_code_of_a_failed_acquire()
    {
        const string FailingTool = """redislock() { [ "$1" != acquire ] || return 75; }""";
        var section = Document.GetSection(RepositoryRoot.Read("docs/cli.md"), "acquire, renew, release");

        var bash = await Command.RunAsync("bash", ["--norc", "-c", $"{FailingTool}\n{Document.GetCodeBlocks(section, "sh").First()}"]);

        bash.ExitCode.ShouldBe(ExitStatus.Conflict);
    }
}
