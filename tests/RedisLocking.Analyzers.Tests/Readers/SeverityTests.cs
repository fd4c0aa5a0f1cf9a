using System.Globalization;
using Microsoft.CodeAnalysis;
using RedisLocking.Analyzers.Tests.Harness;

namespace RedisLocking.Analyzers.Tests.Readers;

/// <summary>Tests that RL0009, RL0010 and RL0013 fail the build only if they can confirm the problem.</summary>
[Tier.System, CpuIntensive]
public sealed class SeverityTests
{
    private const string Host = "var builder = WebApplication.CreateBuilder();";
    private const string Endpoint = """builder.Build().MapPost("/", [Locked("a")] () => 1);""";
    private const string Message = """[Locked("order:{Id}")] public sealed record Ship(int Id);""";
    private const string Method = """public class Report { [Locked("a")] public void Write() { } }""";
    private const string LockedHost = $"{Host} builder.AddRedisLocks(); builder.Services.AddMediatR(cfg => {{ }});";
    private const string GenericRequest = """[Locked("a")] record Pay<T> : IRequest;""";

    [Theory]
    [InlineData(Host + Method, "RL0009", "acquire the lock in the method")]
    [InlineData(Host + Message, "RL0009", "run the message through IMessageLocks")]
    [InlineData(Host + Endpoint, "RL0010", "call builder.AddRedisLocks()")]
    [InlineData(LockedHost + "builder.Services.BuildServiceProvider().GetService<ISender>();" + GenericRequest, "RL0013", "call AddLocking()")]
    public async Task Confirmed_problem_is_an_error_that_includes_its_remedy(string source, string rule, string remedy)
    {
        var diagnostic = (await FindAsync(source, isExecutable: true)).ShouldHaveSingleItem();

        (diagnostic.Id, diagnostic.Severity).ShouldBe((rule, DiagnosticSeverity.Error));
        diagnostic.GetMessage(CultureInfo.InvariantCulture).ShouldContain(remedy);
    }

    [Theory]
    [InlineData(Message, DiagnosticSeverity.Warning)]
    [InlineData(Method, DiagnosticSeverity.Error)]
    public async Task Only_an_attribute_that_the_host_might_enforce_is_a_warning_in_a_class_library(string source, DiagnosticSeverity expected) =>
        (await FindAsync(source, isExecutable: false)).ShouldHaveSingleItem().Severity.ShouldBe(expected);

    [Fact]
    public async Task Early_provider_that_resolves_no_sender_is_only_a_suggestion()
    {
        var diagnostics = await FindAsync(LockedHost + "builder.Services.BuildServiceProvider();" + GenericRequest, isExecutable: true);

        diagnostics.ShouldHaveSingleItem().Severity.ShouldBe(DiagnosticSeverity.Info);
    }

    [Fact]
    public async Task Pragma_suppresses_the_error() =>
        (await FindAsync($"#pragma warning disable RL0010\n{Host}{Endpoint}", isExecutable: true)).ShouldBeEmpty();

    [Fact]
    public Task NoWarn_suppresses_the_error() => Verify.ProgramDiagnosticsAsync(
        Host + Endpoint,
        project => project.WithCompilationOptions(project.CompilationOptions!.WithSpecificDiagnosticOptions([new("RL0010", ReportDiagnostic.Suppress)])));

    private static async Task<IReadOnlyList<Diagnostic>> FindAsync(string source, bool isExecutable)
    {
        using var workspace = new AdhocWorkspace();
        var project = AnalyzedCode.CreateProject(workspace, source);
        return await AnalyzedCode.FindAsync(isExecutable ? project.AsExecutable() : project);
    }
}
