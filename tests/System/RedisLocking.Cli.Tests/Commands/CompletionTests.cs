using RedisLocking.Cli.Tests.Driving;
using RedisLocking.TestSupport;

namespace RedisLocking.Cli.Tests.Commands;

/// <summary>Tests the shell completions in bash.</summary>
public sealed class CompletionTests(RedisServerFixture redis) : IClassFixture<RedisServerFixture>
{
    [Theory]
    [InlineData("redislock re", "release renew")]
    [InlineData("redislock run --ke", "--key")]
    [InlineData("redislock run --mode ", "read write")]
    [InlineData("redislock --json completions ", "bash zsh", "bash")]
    [InlineData("redislock elect --", "--name --value --ttl --owner --grace --once", "--name")]
    [InlineData("redislock watch --pre", "--prefix")]
    [InlineData("redislock doctor --st", "--store-prefix --strict")]
    [InlineData("redislock run --password-file /etc/passw", "/etc/passwd")]
    [InlineData("redislock run --key k -- tru", "true")]
    public async Task Bash_completes_commands_options_and_arguments(string line, string expectedWords, string? requiredWord = null)
    {
        var offered = await CompleteInBashAsync(line);

        var expected = expectedWords.Split(' ');
        expected.Except(offered).ShouldBeEmpty();
        offered.ShouldContain(requiredWord ?? expected[0]);
    }

    [Fact]
    public async Task Zsh_completions_wrap_the_bash_script()
    {
        var bash = (await Redislock.RunAsync(redis.Server, "completions", "bash")).Output;
        var zsh = (await Redislock.RunAsync(redis.Server, "completions", "zsh")).Output;

        zsh.ShouldEndWith(bash);
        zsh.ShouldContain("bashcompinit");
    }

    /// <summary>Calls the completion function as bash does when the cursor is at the end of the line, and returns the offered words.</summary>
    private async Task<string[]> CompleteInBashAsync(string line)
    {
        var script = (await Redislock.RunAsync(redis.Server, "completions", "bash")).Output;
        var words = string.Join(' ', line.Split(' ').Select(word => $"'{word}'"));
        var command = $"{script}\nCOMP_WORDS=({words}); COMP_CWORD=$((${{#COMP_WORDS[@]}} - 1)); _redislock; printf '%s\\n' \"${{COMPREPLY[@]}}\"";
        var result = await Command.RunAsync("bash", ["--norc", "-c", command]);
        return result.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries);
    }
}
