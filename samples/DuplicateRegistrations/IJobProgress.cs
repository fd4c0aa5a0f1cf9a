namespace DuplicateRegistrations;

/// <summary>Receives progress updates from the job.</summary>
internal interface IJobProgress
{
    void ReportMessage(string message);

    void ReportWithoutLock(int usersDone);

    void ReportWithLock(int usersDone);
}
