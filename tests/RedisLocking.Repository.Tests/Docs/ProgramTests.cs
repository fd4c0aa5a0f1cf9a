namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Verifies that a reader can paste a complete program from a document into an empty file.</summary>
[Tier.Unit]
public sealed class ProgramTests
{
    [Fact]
    public void The_complete_programs_in_the_documents_compile()
    {
        var programs = RepositoryDocuments.FindCodeBlocks().Where(code => code.Region is null && ProgramText.IsProgram(code.Text)).ToList();

        programs.ShouldNotBeEmpty();
        programs.SelectMany(code => ProgramText.Compile(code.Text).Select(error => $"{code.Location}: {error}")).ShouldBeEmpty();
    }

    [Fact]
    public void Program_with_a_missing_using_directive_fails_to_compile() =>
        ProgramText.Compile("using System.Text;\n\nILockProvider? locks = null;\nConsole.WriteLine(locks);")
            .ShouldContain(error => error.Contains("CS0246", StringComparison.Ordinal));

    [Fact]
    public void Console_program_does_not_get_implicit_web_usings() =>
        ProgramText.Compile("using RedisLocking;\n\nnew ServiceCollection().AddInMemoryLocking();").ShouldNotBeEmpty();

    [Theory]
    [InlineData("using RedisLocking;\n\nvar a = 1;", true)]
    [InlineData("await using var lease = await one.TryAcquireAsync(ct);", false)]
    [InlineData("using var locks = new TestLocks();", false)]
    [InlineData("using (lease)\n    Work();", false)]
    public void Complete_program_is_identified_by_its_first_line(string code, bool expected) => ProgramText.IsProgram(code).ShouldBe(expected);
}
