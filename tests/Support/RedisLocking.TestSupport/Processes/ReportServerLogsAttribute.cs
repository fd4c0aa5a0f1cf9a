using System.Reflection;
using Xunit;
using Xunit.v3;

namespace RedisLocking.TestSupport;

/// <summary>Adds the logs of the running servers to the output of a failed test. Directory.Build.props applies it to every test assembly.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
public sealed class ReportServerLogsAttribute : BeforeAfterTestAttribute
{
    public override void After(MethodInfo methodUnderTest, IXunitTest test) =>
        ServerLogs.OnTestMethodEnded(test, hasFailed: TestContext.Current.TestState?.Result == TestResult.Failed);
}
