namespace RedisLocking.TestSupport.Tests.Processes;

[Tier.System]
public sealed class CommandTests
{
    [Fact]
    public async Task Command_receives_its_input_directory_and_environment()
    {
        var command = new Command("/bin/sh", "-c", """read -r line; echo "$line $(pwd) $ADDED ${HOME-removed}" """)
        {
            Input = "typed\n",
            WorkingDirectory = "/",
            Environment = { ["ADDED"] = "added", ["HOME"] = null },
        };

        (await command.RunAsync()).Output.ShouldBe("typed / added removed\n");
    }

    [Fact]
    public async Task Failed_command_reports_its_exit_code_and_both_streams()
    {
        var result = await Command.RunAsync("/bin/sh", ["-c", "echo output; echo error >&2; exit 3"]);

        Should.Throw<InvalidOperationException>(() => result.ShouldSucceed()).Message.ShouldEndWith("exited with code 3:\noutput\nerror\n");
    }

    [Fact]
    public async Task Timeout_identifies_the_command()
    {
        var command = new Command("sleep", "600") { Timeout = TimeSpan.Zero };

        (await Assert.ThrowsAsync<TimeoutException>(command.RunAsync)).Message.ShouldContain("sleep 600");
    }
}
