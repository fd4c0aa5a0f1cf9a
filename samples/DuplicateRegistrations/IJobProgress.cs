namespace DuplicateRegistrations;

/// <summary>Receives progress updates from the job.</summary>
internal interface IJobProgress
{
    void Says(string sentence);

    void WithoutLock(int usersDone);

    void WithLock(int usersDone);
}
