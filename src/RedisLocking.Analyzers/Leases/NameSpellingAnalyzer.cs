using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Microsoft.CodeAnalysis.Diagnostics;
using RedisLocking.Analyzers.Projects;

namespace RedisLocking.Analyzers.Leases;

/// <summary>Reports RL0011 if an interpolated lock name formats a value differently than <c>ValueText</c> in RedisLocking.Core does.</summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
internal sealed class NameSpellingAnalyzer : DiagnosticAnalyzer
{
    private const string DecimalFormat = "0.############################";

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = [Rules.MismatchedFormat];

    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterCompilationStartAction(start =>
        {
            if (LockingTypes.Find(start.Compilation) is not { } types)
                return;

            var templates = new Lazy<ILookup<string, (string Text, bool IsOnType)>>(() => GroupTemplatesByShape(new SourceNames(start.Compilation), types));
            start.RegisterSyntaxNodeAction(node => Analyze(node, templates), SyntaxKind.InterpolatedStringExpression);
        });
    }

    private static void Analyze(SyntaxNodeAnalysisContext context, Lazy<ILookup<string, (string Text, bool IsOnType)>> templates)
    {
        var name = (InterpolatedStringExpressionSyntax)context.Node;
        var target = FindTargetType(context, name);
        if (target?.ToDisplayString().TrimEnd('?') is not ("RedisLocking.LockName" or "RedisLocking.LockNameInterpolatedStringHandler"))
            return;
        if (IsJobOrElectionName(name))
            return;

        var shape = string.Concat(name.Contents.Select(part => GetShape(context, part)));
        foreach (var interpolation in name.Contents.OfType<InterpolationSyntax>())
        {
            var type = context.SemanticModel.GetTypeInfo(interpolation.Expression, context.CancellationToken).Type?.ToDisplayString() ?? "";
            var format = interpolation.FormatClause?.FormatStringToken.ValueText;
            if (FindReplacement(interpolation.Expression, type, format, isEscaped: target.Name != "LockName") is not { } advice)
                continue;

            // A custom format might be intended to match a string placeholder, and a shape without words could match unrelated templates.
            var canMatchTemplate = (format is null or "O" or "o") && shape.Any(char.IsLetterOrDigit);

            // A message also acquires the legacy lock name, which spells a Boolean as "True" and keeps the offset of a time. In these cases,
            // a template on a message type isn't a conflict.
            var isAlsoLockedByMessage = type is "bool" or "bool?" || format is not null;
            var matchingTemplate = canMatchTemplate
                ? templates.Value[shape].FirstOrDefault(template => !(template.IsOnType && isAlsoLockedByMessage)).Text
                : null;
            var severity = matchingTemplate is null ? DiagnosticSeverity.Info : DiagnosticSeverity.Warning;
            var subject = matchingTemplate is null ? "A lock template" : $"The lock template '{matchingTemplate}'";
            var typeName = type.Replace("System.", "");
            var location = interpolation.GetLocation();
            context.ReportDiagnostic(Diagnostic.Create(
                Rules.MismatchedFormat, location, severity, additionalLocations: null, properties: null, subject, typeName, $"{{{advice}}}"));
        }
    }

    // Returns LockName if the string is an argument of its constructor, and otherwise the type to which the string is converted.
    private static ITypeSymbol? FindTargetType(SyntaxNodeAnalysisContext context, InterpolatedStringExpressionSyntax name)
    {
        var model = context.SemanticModel;
        var call = (name.Parent as ArgumentSyntax)?.Parent?.Parent;
        if (call is BaseObjectCreationExpressionSyntax && model.GetTypeInfo(call, context.CancellationToken).Type is { Name: "LockName" } created)
            return created;
        return model.GetTypeInfo(name, context.CancellationToken).ConvertedType;
    }

    private static string GetShape(SyntaxNodeAnalysisContext context, InterpolatedStringContentSyntax part)
    {
        if (part is not InterpolationSyntax interpolation)
            return ((InterpolatedStringTextSyntax)part).TextToken.ValueText;

        var constant = context.SemanticModel.GetConstantValue(interpolation.Expression, context.CancellationToken).Value as string;
        return constant ?? "{}";
    }

    // The shape of a name is its text with the content of each placeholder removed.
    private static string GetTemplateShape(string template)
    {
        var literals = template.Split('{', '}').Where((_, index) => index % 2 == 0);
        return string.Join("{}", literals);
    }

    // Templates never produce the name of a job or an election.
    private static bool IsJobOrElectionName(SyntaxNode name) =>
        name.Ancestors()
            .TakeWhile(node => node is ArgumentSyntax or ArgumentListSyntax or InvocationExpressionSyntax)
            .OfType<InvocationExpressionSyntax>()
            .Any(call => SourceNames.GetUnqualified(call.Expression)?.Identifier.ValueText is "Job" or "Election");

    // Returns the expression to write instead, or null if the format might be correct. A template escapes the colons in a time, but a plain
    // string doesn't.
    private static string? FindReplacement(ExpressionSyntax expression, string type, string? format, bool isEscaped)
    {
        var isOperand = expression is SimpleNameSyntax or MemberAccessExpressionSyntax or InvocationExpressionSyntax or ParenthesizedExpressionSyntax;
        var operand = isOperand ? expression.ToString() : $"({expression})";
        var value = type.EndsWith("?", StringComparison.Ordinal) ? $"{operand}!.Value" : operand;
        return (type.TrimEnd('?'), format) switch
        {
            (_, "yyyy-MM-dd") or ("System.DateOnly", "O" or "o") or ("decimal", DecimalFormat) => null,
            ("System.DateTime" or "System.TimeOnly", "O" or "o") or (_, "HH:mm:ss.fffffff" or "yyyy-MM-ddTHH:mm:ss.fffffffZ") when isEscaped => null,
            ("System.DateOnly" or "System.TimeOnly", _) => $"{expression}:O",
            ("System.DateTimeOffset", _) => $"{value}.UtcDateTime:O",
            ("System.DateTime", _) => $"DateTime.SpecifyKind({value}.Kind == DateTimeKind.Local ? {value}.ToUniversalTime() : {value}, DateTimeKind.Utc):O",
            ("decimal", _) => $"{expression}:{DecimalFormat}",
            ("bool", _) => $"({value} ? \"true\" : \"false\")",
            _ => null,
        };
    }

    private static ILookup<string, (string Text, bool IsOnType)> GroupTemplatesByShape(SourceNames names, LockingTypes types)
    {
        var templates =
            from call in names.Find("Locked", "LockedAttribute", "RequireLock").Select(name => SourceNames.GetQualified(name).Parent!)
            where names.Bind(call) is [IMethodSymbol method] && (types.IsLocked(method.ContainingType) || types.IsRequireLock(method))
            from arguments in call.ChildNodes().Skip(1)
            from text in arguments.DescendantNodes(node => names.GetConstantString(node) is null).Select(names.GetConstantString)
            where text is not null
            select (Text: text, IsOnType: call.Parent?.Parent is TypeDeclarationSyntax);
        return templates.ToLookup(template => GetTemplateShape(template.Text), StringComparer.Ordinal);
    }
}
