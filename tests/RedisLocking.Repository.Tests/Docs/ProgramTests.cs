namespace RedisLocking.Repository.Tests.Docs;

/// <summary>Verifies that a reader can paste a complete program from a document into an empty file.</summary>
[Tier.Unit]
public sealed class ProgramTests
{
    [Fact]
    public void The_complete_programs_in_the_documents_compile()
    {
        var programs = RepositoryDocuments.Code().Where(code => code.Region is null && ProgramText.IsProgram(code.Text)).ToList();

        programs.ShouldNotBeEmpty();
        programs.SelectMany(code => ProgramText.Compile(code.Text).Select(error => $"{code.Place}: {error}")).ShouldBeEmpty();
    }

    [Fact]
    public void Compile_MissingUsing_ReportsTheError() =>
        ProgramText.Compile("using System.Text;\n\nILockProvider? locks = null;\nConsole.WriteLine(locks);")
            .ShouldContain(error => error.Contains("CS0246", StringComparison.Ordinal));

    [Fact]
    public void Compile_WebUsingsInAConsoleProgram_AreMissing() =>
        ProgramText.Compile("using RedisLocking;\n\nnew ServiceCollection().AddInMemoryLocking();").ShouldNotBeEmpty();

    [Theory]
    [InlineData("using RedisLocking;\n\nvar a = 1;", true)]
    [InlineData("await using var lease = await one.TryAcquireAsync(ct);", false)]
    [InlineData("using var locks = new TestLocks();", false)]
    [InlineData("using (lease)\n    Work();", false)]
    public void IsProgram_FirstLine_DecidesIt(string code, bool expected) => ProgramText.IsProgram(code).ShouldBe(expected);
}
