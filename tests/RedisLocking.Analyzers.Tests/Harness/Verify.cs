using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CodeActions;
using Microsoft.CodeAnalysis.CodeFixes;

namespace RedisLocking.Analyzers.Tests.Harness;

/// <summary>Provides assertions for diagnostics and code fixes. Expected diagnostics use the markup of <see cref="MarkedCode"/>.</summary>
internal static class Verify
{
    private static readonly IReadOnlyList<CodeFixProvider> Fixes =
    [
        .. typeof(CodeFixes.DisposeLeaseFix).Assembly.GetTypes()
            .Where(type => type.IsSubclassOf(typeof(CodeFixProvider)))
            .Select(type => (CodeFixProvider)Activator.CreateInstance(type)!),
    ];

    /// <summary>Asserts that the analyzers report exactly the marked diagnostics.</summary>
    /// <returns>The messages.</returns>
    public static async Task<IReadOnlyList<string>> DiagnosticsAsync(string source, bool nullable = true, Func<Project, Project>? change = null)
    {
        var marked = MarkedCode.Read(source);
        using var workspace = new AdhocWorkspace();
        var project = AnalyzedCode.CreateProject(workspace, marked.Text, nullable);
        var found = await AnalyzedCode.FindAsync(change?.Invoke(project) ?? project);

        found.Select(diagnostic => Describe(diagnostic, marked.Text)).ShouldBe(marked.Expected);
        return [.. found.Select(diagnostic => diagnostic.GetMessage(formatProvider: null))];
    }

    /// <summary>Asserts the marked diagnostics for an executable whose source code starts with top-level statements.</summary>
    public static Task<IReadOnlyList<string>> ProgramDiagnosticsAsync(string source, Func<Project, Project>? change = null) =>
        DiagnosticsAsync(source, change: project => (change?.Invoke(project) ?? project).AsExecutable());

    /// <summary>Asserts that the only diagnostic is the marked one, and that its code fix resolves it and produces the expected code.</summary>
    public static async Task CodeFixAsync(string source, string expected, bool nullable = true)
    {
        var marked = MarkedCode.Read(source);
        using var workspace = new AdhocWorkspace();
        var project = AnalyzedCode.CreateProject(workspace, marked.Text, nullable);
        var diagnostic = (await AnalyzedCode.FindAsync(project)).ShouldHaveSingleItem();
        Describe(diagnostic, marked.Text).ShouldBe(marked.Expected.ShouldHaveSingleItem());

        var action = (await GetActionsAsync(project, diagnostic)).ShouldHaveSingleItem();
        await ApplyAndVerifyAsync(project, action, diagnostic.Id, expected);
    }

    /// <summary>Asserts that fixing all diagnostics in the document resolves them and produces the expected code. They must belong to one rule.</summary>
    public static async Task FixAllAsync(string source, string expected)
    {
        using var workspace = new AdhocWorkspace();
        var project = AnalyzedCode.CreateProject(workspace, source);
        var diagnostics = await AnalyzedCode.FindAsync(project);
        var ruleId = diagnostics.Select(diagnostic => diagnostic.Id).Distinct().ShouldHaveSingleItem();
        var fix = Fixes.Single(fix => fix.FixableDiagnosticIds.Contains(ruleId));
        var equivalenceKey = (await GetActionsAsync(project, diagnostics[0])).ShouldHaveSingleItem().EquivalenceKey;
        var document = project.GetDocument(diagnostics[0].Location.SourceTree)!;
        var context = new FixAllContext(
            document, fix, FixAllScope.Document, equivalenceKey, [ruleId], new FixedDiagnosticProvider(diagnostics), CancellationToken.None);

        var action = await fix.GetFixAllProvider()!.GetFixAsync(context);

        await ApplyAndVerifyAsync(project, action.ShouldNotBeNull(), ruleId, expected);
    }

    /// <summary>Asserts that the marked diagnostic is reported, and that no code fix is offered for it.</summary>
    public static async Task NoCodeFixAsync(string source, bool nullable = true)
    {
        var marked = MarkedCode.Read(source);
        using var workspace = new AdhocWorkspace();
        var project = AnalyzedCode.CreateProject(workspace, marked.Text, nullable);
        var diagnostic = (await AnalyzedCode.FindAsync(project)).ShouldHaveSingleItem();
        Describe(diagnostic, marked.Text).ShouldBe(marked.Expected.ShouldHaveSingleItem());
        (await GetActionsAsync(project, diagnostic)).ShouldBeEmpty();
    }

    private static async Task ApplyAndVerifyAsync(Project project, CodeAction action, string ruleId, string expected)
    {
        var operation = (await action.GetOperationsAsync(CancellationToken.None)).OfType<ApplyChangesOperation>().ShouldHaveSingleItem();
        var changed = operation.ChangedSolution.GetProject(project.Id)!;
        var document = changed.Documents.Single(document => document.Name == "Application.cs");

        // The formatter inserts the line ending of the operating system.
        (await document.GetTextAsync()).ToString().ReplaceLineEndings("\n").ShouldBe(expected.ReplaceLineEndings("\n"));
        (await AnalyzedCode.FindAsync(changed)).ShouldNotContain(remaining => remaining.Id == ruleId);
    }

    private static async Task<IReadOnlyList<CodeAction>> GetActionsAsync(Project project, Diagnostic diagnostic)
    {
        var actions = new List<CodeAction>();
        var document = project.GetDocument(diagnostic.Location.SourceTree)!;
        foreach (var fix in Fixes.Where(fix => fix.FixableDiagnosticIds.Contains(diagnostic.Id)))
            await fix.RegisterCodeFixesAsync(new CodeFixContext(document, diagnostic, (action, _) => actions.Add(action), CancellationToken.None));
        return actions;
    }

    private static string Describe(Diagnostic diagnostic, string text)
    {
        var span = diagnostic.Location.SourceSpan;
        return MarkedCode.Describe(diagnostic.Id, span.Start, text.Substring(span.Start, span.Length));
    }

    /// <summary>Provides the same diagnostics for every document and project.</summary>
    private sealed class FixedDiagnosticProvider(IEnumerable<Diagnostic> diagnostics) : FixAllContext.DiagnosticProvider
    {
        public override Task<IEnumerable<Diagnostic>> GetDocumentDiagnosticsAsync(Document document, CancellationToken cancellationToken) =>
            Task.FromResult(diagnostics);

        public override Task<IEnumerable<Diagnostic>> GetProjectDiagnosticsAsync(Project project, CancellationToken cancellationToken) =>
            Task.FromResult(diagnostics);

        public override Task<IEnumerable<Diagnostic>> GetAllDiagnosticsAsync(Project project, CancellationToken cancellationToken) =>
            Task.FromResult(diagnostics);
    }
}
