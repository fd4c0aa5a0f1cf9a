namespace RedisLocking.EntityFrameworkCore.Tests.Oracle.Scenarios;

/// <summary>The exceptions that docs/entity-framework.md makes to <see cref="ScenarioRules"/>. There are no others.</summary>
internal static class Allowances
{
    /// <summary>Whether a warning names the gap through which another holder has come between the read and the write of a request.</summary>
    /// <remarks>Warning 109, on a second commit under one lease, is advice and names no gap.</remarks>
    public static bool NamesGap(int warning, VisitKind visit, Hold hold, Scenario scenario) => warning switch
    {
        // An entity from before the lock, and a read without a claim, do not stop an earlier holder. The write is still checked.
        104 or 110 => visit == VisitKind.EarlierHolder,

        // SQL with its own commit is only checked beforehand.
        105 => visit is VisitKind.LaterHolder or VisitKind.LaterHolderAfterLoss,

        // Read locks and permits do not fence.
        106 => !hold.Request.IsExclusive,

        // Opening the connection claims the lock, which covers Dapper's reads. Nothing checks its writes outside of a transaction.
        111 when visit != VisitKind.EarlierHolder || hold.HasBareWrite => hold.HasBareWrite,

        // That claim is left out in a scope, and does not follow SQL that changes the schema.
        111 => scenario.AllSteps.Any(step => step.Act is Act.TransactionScope or Act.SetSearchPathOrUseByDapper or Act.SetSearchPathOrUse or Act.SetConfig),
        _ => false,
    };

    /// <summary>Whether a gap is a stated limit, of which the library does not warn.</summary>
    public static bool NeedsNoWarning(Hold hold, Play play, Scenario scenario) =>

        // It does not see commands on a connection that was open before the lock.
        hold.HasUsedOlderConnection

        // Nor does it see what Dapper sends under a read lock or a permit, which never fence.
        || (!hold.Request.IsExclusive && scenario.AllSteps.Any(step => step.Act == Act.DapperExecute))

        // A write under a read lock or a permit may be fenced by another lock.
        || (!hold.Request.IsExclusive && play.Holds.Exists(other => other.Request.IsExclusive));

    /// <summary>Whether a step may fail without a later holder, because its lease is known to be lost.</summary>
    /// <remarks><c>SqlFence</c> and <c>[Fenced]</c> ask the lease as well as the row.</remarks>
    public static bool MayRefuseLostLease(Scenario scenario, Result result) =>
        result.Step.Act == Act.SqlFenceOnOwnConnection || scenario.AllSteps.Any(step => step.Act == Act.SendFenced);
}
