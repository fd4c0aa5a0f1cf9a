using DuplicateRegistrations.CommandLine;

namespace RedisLocking.Samples.Tests;

public sealed class CommandLineParserTests
{
    [Fact]
    public void Empty_command_line_gives_the_default_options() =>
        CommandLineParser.Parse([]).ShouldBe(new JobOptions { Servers = 2, Users = 20, Requests = 50 });

    [Fact]
    public void Options_are_parsed_with_and_without_an_equals_sign() =>
        CommandLineParser.Parse(["--servers", "3", "--users=4", "--requests", "5", "--redis=[::1]:6380", "--json"])
            .ShouldBe(new JobOptions { Servers = 3, Users = 4, Requests = 5, Redis = "[::1]:6380", Json = true });

    [Theory]
    [InlineData("--servers must be an integer from 1 to 16, not '0'.", "--servers", "0")]
    [InlineData("--servers must be an integer from 1 to 16, not '17'.", "--servers", "17")]
    [InlineData("--users must be an integer from 1 to 10000, not '-1'.", "--users", "-1")]
    [InlineData("--requests must be an integer from 1 to 1000, not 'many'.", "--requests=many")]
    [InlineData("--requests requires a value.", "--requests")]
    [InlineData("--users requires a value.", "--users", "--json")]
    [InlineData("--redis must be HOST:PORT, as in 127.0.0.1:6379, not 'localhost'.", "--redis", "localhost")]
    [InlineData("--redis must be HOST:PORT, as in 127.0.0.1:6379, not 'localhost:65536'.", "--redis", "localhost:65536")]
    [InlineData("--redis must be HOST:PORT, as in 127.0.0.1:6379, not 'a:1,b:2'.", "--redis", "a:1,b:2")]
    [InlineData("Unknown option '--user'.", "--user", "5")]
    [InlineData("Unknown option 'extra'.", "extra")]
    public void Invalid_command_line_option_throws_with_the_reason(string message, params string[] arguments) =>
        Should.Throw<UsageException>(() => CommandLineParser.Parse(arguments)).Message.ShouldBe(message);
}
