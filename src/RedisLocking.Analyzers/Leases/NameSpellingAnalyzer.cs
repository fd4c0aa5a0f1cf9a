using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Diagnostics;
using RedisLocking.Analyzers.Projects;

namespace RedisLocking.Analyzers.Leases;

/// <summary>RL0011: compares the values in an interpolated name with the spellings of <c>ValueText</c> in RedisLocking.Core.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
internal sealed class NameSpellingAnalyzer : DiagnosticAnalyzer
{
    private const string AllDigits = "0.############################";

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = [Rules.OtherSpelling];

    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterCompilationStartAction(start =>
        {
            if (LockingTypes.Find(start.Compilation) is not { } types)
                return;

            var templates = new Lazy<ILookup<string, (string Text, bool IsOnType)>>(() => TemplatesByShape(new SourceNames(start.Compilation), types));
            start.RegisterSyntaxNodeAction(node => Analyze(node, templates), SyntaxKind.InterpolatedStringExpression);
        });
    }

    private static void Analyze(SyntaxNodeAnalysisContext context, Lazy<ILookup<string, (string Text, bool IsOnType)>> templates)
    {
        var (name, model) = ((InterpolatedStringExpressionSyntax)context.Node, context.SemanticModel);
        var call = (name.Parent as ArgumentSyntax)?.Parent?.Parent;
        var target = call is BaseObjectCreationExpressionSyntax && TypeOf(call).Type is { Name: "LockName" } made ? made : TypeOf(name).ConvertedType;
        if (target?.ToDisplayString().TrimEnd('?') is not ("RedisLocking.LockName" or "RedisLocking.LockNameInterpolatedStringHandler") || IsOfJob(name))
            return;

        var shape = string.Concat(name.Contents.Select(part => part is InterpolationSyntax hole
            ? model.GetConstantValue(hole.Expression, context.CancellationToken).Value as string ?? "{}"
            : ((InterpolatedStringTextSyntax)part).TextToken.ValueText));
        foreach (var hole in name.Contents.OfType<InterpolationSyntax>())
        {
            var type = TypeOf(hole.Expression).Type?.ToDisplayString() ?? "";
            var format = hole.FormatClause?.FormatStringToken.ValueText;
            if (Advise(hole.Expression, type, format, isEscaped: target.Name != "LockName") is not { } advice)
                continue;

            // A chosen format may match a placeholder that is a string. A message also takes the lock of True, and of a time with its offset.
            var isTakenByMessage = type is "bool" or "bool?" || format is not null;
            var twin = format is null or "O" or "o" && shape.Any(char.IsLetterOrDigit)
                ? templates.Value[shape].FirstOrDefault(template => !(template.IsOnType && isTakenByMessage)).Text
                : null;
            var (severity, subject) = twin is null ? (DiagnosticSeverity.Info, "A lock template") : (DiagnosticSeverity.Warning, $"The lock template '{twin}'");
            context.ReportDiagnostic(Diagnostic.Create(
                Rules.OtherSpelling, hole.GetLocation(), severity, null, null, subject, type.Replace("System.", ""), $"{{{advice}}}"));
        }

        TypeInfo TypeOf(SyntaxNode node) => model.GetTypeInfo(node, context.CancellationToken);
    }

    // No template names a job or an election.
    private static bool IsOfJob(SyntaxNode name) =>
        name.Ancestors().TakeWhile(node => node is ArgumentSyntax or ArgumentListSyntax or InvocationExpressionSyntax).OfType<InvocationExpressionSyntax>()
            .Any(call => SourceNames.Unqualified(call.Expression)?.Identifier.ValueText is "Job" or "Election");

    // Returns null if the text may be right. A template escapes the colons of a time, and a plain string does not.
    private static string? Advise(ExpressionSyntax written, string type, string? format, bool isEscaped)
    {
        var isOperand = written is SimpleNameSyntax or MemberAccessExpressionSyntax or InvocationExpressionSyntax or ParenthesizedExpressionSyntax;
        var value = $"{(isOperand ? written.ToString() : $"({written})")}{(type.EndsWith("?", StringComparison.Ordinal) ? "!.Value" : "")}";
        return (type.TrimEnd('?'), format) switch
        {
            (_, "yyyy-MM-dd") or ("System.DateOnly", "O" or "o") or ("decimal", AllDigits) => null,
            ("System.DateTime" or "System.TimeOnly", "O" or "o") or (_, "HH:mm:ss.fffffff" or "yyyy-MM-ddTHH:mm:ss.fffffffZ") when isEscaped => null,
            ("System.DateOnly" or "System.TimeOnly", _) => $"{written}:O",
            ("System.DateTimeOffset", _) => $"{value}.UtcDateTime:O",
            ("System.DateTime", _) => $"DateTime.SpecifyKind({value}.Kind == DateTimeKind.Local ? {value}.ToUniversalTime() : {value}, DateTimeKind.Utc):O",
            ("decimal", _) => $"{written}:{AllDigits}",
            ("bool", _) => $"({value} ? \"true\" : \"false\")",
            _ => null,
        };
    }

    // The shape of a template is its text with empty placeholders.
    private static ILookup<string, (string Text, bool IsOnType)> TemplatesByShape(SourceNames names, LockingTypes types) =>
        (from call in names.Find("Locked", "LockedAttribute", "RequireLock").Select(name => SourceNames.Qualified(name).Parent!)
         where names.Bind(call) is [IMethodSymbol method] && (types.IsLocked(method.ContainingType) || types.IsRequireLock(method))
         from text in call.ChildNodes().Skip(1).SelectMany(arguments => arguments.DescendantNodes(node => names.TextOf(node) is null)).Select(names.TextOf)
         where text is not null
         select (Text: text, IsOnType: call.Parent?.Parent is TypeDeclarationSyntax))
        .ToLookup(template => string.Join("{}", template.Text.Split('{', '}').Where((_, index) => index % 2 == 0)), StringComparer.Ordinal);
}
