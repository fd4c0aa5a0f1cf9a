using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.Diagnostics;
using Microsoft.CodeAnalysis.Operations;

namespace RedisLocking.Analyzers.Leases;

/// <summary>
/// Reports RL0004 if code doesn't check whether <c>TryAcquireAsync</c> returned null. If nullable warnings are enabled, the
/// compiler already reports a possible null dereference (CS8602), and a <c>!</c> is intentional. This rule then reports only
/// a lease that is never dereferenced.
/// </summary>
[DiagnosticAnalyzer(LanguageNames.CSharp)]
internal sealed class UncheckedLeaseAnalyzer : DiagnosticAnalyzer
{
    private const string RunsAnyway = "the work under this lease then runs without the lock";
    private const string Fails = "this then throws a NullReferenceException";

    public override ImmutableArray<DiagnosticDescriptor> SupportedDiagnostics { get; } = [Rules.UncheckedLease];

    public override void Initialize(AnalysisContext context)
    {
        context.ConfigureGeneratedCodeAnalysis(GeneratedCodeAnalysisFlags.None);
        context.EnableConcurrentExecution();
        context.RegisterCompilationStartAction(start =>
        {
            if (LockingTypes.Find(start.Compilation) is { } types)
                start.RegisterOperationAction(operation => Analyze(operation, types), OperationKind.Invocation);
        });
    }

    private static void Analyze(OperationAnalysisContext context, LockingTypes types)
    {
        var acquire = (IInvocationOperation)context.Operation;
        var isTryAcquire = acquire.TargetMethod.Name == "TryAcquireAsync" && types.IsAcquire(acquire.TargetMethod);
        if (isTryAcquire && FindMistake(AcquiredLease.From(acquire)) is { } mistake)
            context.ReportDiagnostic(Diagnostic.Create(Rules.UncheckedLease, acquire.Syntax.GetLocation(), mistake));
    }

    private static string? FindMistake(AcquiredLease lease)
    {
        if (lease.IsUsedWithoutLocal)
            return RunsAnyway;
        if (lease.Local is { } local)
            return FindMistake(local, LeaseUses.Of(local, lease.Value));
        return LeaseUses.Classify(lease.Value) is LeaseUse.Read or LeaseUse.Release && !IsReportedByCompiler(lease.Value) ? Fails : null;
    }

    private static string? FindMistake(ILocalSymbol local, List<(IOperation Place, LeaseUse Use)> uses)
    {
        if (uses.Any(use => use.Use is LeaseUse.NullCheck or LeaseUse.PassOn))
            return null;

        // A using statement accepts null. Every other use throws.
        var members = uses.Where(use => use.Use is LeaseUse.Read || (use.Use is LeaseUse.Release && use.Place.Parent is IInvocationOperation)).ToList();
        if (members.Count > 0)
            return members.All(use => IsReportedByCompiler(use.Place)) ? null : Fails;
        return local.IsUsing || uses.Any(use => use.Use is LeaseUse.Release) ? RunsAnyway : null;
    }

    private static bool IsReportedByCompiler(IOperation place) =>
        place.SemanticModel!.GetNullableContext(place.Syntax.SpanStart).WarningsEnabled();
}
